package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.transport.RpcMethod;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the node from which one {@link SnapshotFetch} reads: the leader, a former leader, or the follower that the
 * leader has named. Thread-safe.
 */
final class FetchSource {
    private static final long REPORT_NANOS = 1_000_000_000L;
    private static final RpcMethod<Boolean> REPORT = RpcMethod.confirmed(RpcMethods.SNAPSHOT_PROGRESS, REPORT_NANOS);
    private static final int LAST_REPORT_ATTEMPTS = 10;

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
    private SnapshotProtocol.@Nullable Progress latest;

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

    /** Informs the leader, which then keeps its log and does not consider the move stalled. */
    void report(SnapshotProtocol.Progress progress) {
        synchronized (this) {
            resumptions = 0;
            latest = progress;
            long now = host.nanos.getAsLong();
            if (now - nextReportNanos < 0 && !progress.isComplete()) {
                return;
            }
            nextReportNanos = now + REPORT_NANOS;
        }
        sendLatestReport();
    }

    void sendLatestReport() {
        send(1);
    }

    private void send(int attempt) {
        String target;
        SnapshotProtocol.Progress progress;
        synchronized (this) {
            // A leader that sends the snapshot needs no report, unless a former leader chose that sender.
            if (latest == null || (node.equals(leader) && member.isEmpty()) || !host.direct.getAsBoolean()) {
                return;
            }
            target = leader;
            progress = latest;
        }
        REPORT.call(host.calls, target, progress.encode(), reply -> {
            if (reply.failure() != null && progress.isComplete() && attempt < LAST_REPORT_ATTEMPTS) {
                host.timer.after(REPORT_NANOS, () -> send(attempt + 1));
            }
        });
    }
}
