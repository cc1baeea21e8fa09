package io.elastickv.embedded.internal.node.checkpoint;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.transport.RpcCallback;

/**
 * Tracks the node from which one {@link SnapshotFetch} reads: the leader, a former leader, or the follower that the
 * leader has named. Thread-safe.
 */
final class FetchSource {
    private static final long REPORT_NANOS = 1_000_000_000L;

    /** A follower that has sent part of a snapshot gets this many chances to resume, within the time below. */
    private static final int MOST_RESUMPTIONS = 3;

    private static final long PATIENCE_NANOS = 5_000_000_000L;

    private final SnapshotFetcher host;
    private final boolean takesFiles;
    private boolean mayRefer;
    private String leader;
    private String node;

    /** The follower that the leader has named, or an empty string. */
    private String member = "";

    private int resumptions;
    private long nextReportNanos;

    FetchSource(SnapshotFetcher host, String leader, boolean mayRefer, boolean takesFiles) {
        this.host = host;
        this.leader = leader;
        this.node = leader;
        this.mayRefer = mayRefer;
        this.takesFiles = takesFiles;
        this.nextReportNanos = host.nanos.getAsLong();
    }

    synchronized String node() {
        return node;
    }

    /** Only the first request may be referred, because the leader then starts to prepare the snapshot itself. */
    synchronized SnapshotProtocol.Open nextRequest(int group, long leastIndex, long haveIndex) {
        var request = new SnapshotProtocol.Open(group, leastIndex, haveIndex, takesFiles, mayRefer, member);
        mayRefer = false;
        return request;
    }

    synchronized void referTo(String follower) {
        member = follower;
        node = MemberId.node(follower);
    }

    synchronized void leaderIs(String newLeader) {
        leader = newLeader;
    }

    /** Makes the leader the source. Returns whether the leader replaces a follower that a leader had named. */
    synchronized boolean returnToLeader() {
        boolean referred = !member.isEmpty();
        member = "";
        node = leader;
        return referred;
    }

    /** Counts an interruption, and returns whether the source is a follower that should be asked again. */
    synchronized boolean mayResume(long stalledNanos) {
        return !member.isEmpty() && ++resumptions <= MOST_RESUMPTIONS && stalledNanos < PATIENCE_NANOS;
    }

    /** Informs a leader that is not the source, so that it keeps its log and does not take the move for stalled. */
    void report(SnapshotProtocol.Progress progress) {
        String target;
        synchronized (this) {
            resumptions = 0;
            long now = host.nanos.getAsLong();
            if (node.equals(leader) || (now - nextReportNanos < 0 && !progress.isComplete())) {
                return;
            }
            nextReportNanos = now + REPORT_NANOS;
            target = leader;
        }
        if (host.direct.getAsBoolean()) {
            host.calls.call(target, RpcMethods.SNAPSHOT_PROGRESS, progress.encode(), REPORT_NANOS, RpcCallback.IGNORED);
        }
    }
}
