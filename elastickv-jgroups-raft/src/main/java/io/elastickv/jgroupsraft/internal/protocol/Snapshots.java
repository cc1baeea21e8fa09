package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the Raft log consistent with the state machine's checkpoints, which are written, transferred and installed in
 * the background. The log is changed only after a checkpoint is durable. A crash therefore leaves either the old state
 * or a complete checkpoint. In the second case, {@link RaftLog} adjusts the log to the checkpoint at the next start.
 */
final class Snapshots {

    private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);

    /**
     * The log size beyond which the leader stops waiting for slow followers. The leader then removes the entries that a
     * checkpoint covers, even if a follower still needs them.
     */
    private static final long MAX_RETAINED_BYTES = 1L << 30;

    /**
     * How long the leader keeps log entries for a follower that is in the JGroups view but does not respond, as a
     * number of election timeouts.
     */
    private static final int PATIENCE = 10;

    private final Consensus node;
    private final RaftLog log;
    private boolean installing;
    private long nextInstallAt;
    private boolean checkpointingForSize;
    private long nextCheckAt;
    private long sizeAfterCheckpoint;
    private long checkpointIndex;

    Snapshots(Consensus node) {
        this.node = node;
        this.log = node.log;
    }

    boolean isInstalling() {
        return installing;
    }

    /** Starts to install the checkpoint of another node, unless an installation is running or has just failed. */
    void install(String source, long minIndex) {
        if (installing || node.now() < nextInstallAt) {
            return;
        }
        installing = true;
        node.delivery.pause();
        CompletableFuture<?> _ = node.state
                .installSnapshot(source, minIndex)
                .whenComplete((point, error) -> node.raft.execute(() -> installed(source, point, error)));
    }

    private void installed(String source, @Nullable SnapshotPoint point, @Nullable Throwable error) {
        installing = false;
        if (point == null) {
            LOG.warn(
                    "Node {} could not install the snapshot of node {}, and will try again: {}",
                    node.self.name(),
                    source,
                    String.valueOf(error));
            nextInstallAt = node.now() + node.timing.electionNanos() / 2;
            node.delivery.resumeAfter(0);
            return;
        }
        if (point.index() < Math.max(node.delivery.delivered(), log.base())) {
            throw new IllegalStateException("The installed snapshot at index " + point.index() + " is too old.");
        }
        node.advanceTerm(point.term());
        if (!log.contains(point.index(), point.term())) {
            // The snapshot is about to replace the log, so drop all state that was based on the old log. Forget who the
            // leader is, and step down if it is this node. Forget how far the log matched the leader's log. Withdraw
            // from any running election.
            node.forgetLeader();
            node.following.reset();
            node.voting.withdrawCandidacy();
        }
        log.adopt(point);
        node.commitTo(point.index());
        node.delivery.resumeAfter(point.index());
        node.raft.countSnapshotReceived();
        compact(point.index(), false);
    }

    /** Lets the state write a checkpoint, and then compacts the log. */
    void checkpoint(CompletableFuture<Void> result) {
        CompletableFuture<?> _ = node.state.checkpoint().whenComplete((index, error) -> {
            if (error != null) {
                result.completeExceptionally(error);
            } else {
                node.raft.execute(result, consensus -> {
                    compact(index, false);
                    result.complete(null);
                });
            }
        });
    }

    /** Removes entries up to a durable checkpoint. Entries that a follower still needs are removed later. */
    void compact(long index, boolean ignoreFollowers) {
        long covered = Math.min(index, node.delivery.delivered());
        if (covered > checkpointIndex) {
            checkpointIndex = covered;
            node.raft.countSnapshot();
        }
        // Do not compact the log while a snapshot is being installed. For example, this node may have asked for a
        // snapshot up to at least index 100, and may get one that ends exactly there. If the log had been compacted up
        // to 120 in the meantime, the entries 101 to 120 would be in neither the snapshot nor the log.
        if (!installing) {
            log.compact(ignoreFollowers ? covered : Math.min(covered, neededAfter()));
        }
        sizeAfterCheckpoint = log.sizeInBytes();
    }

    void tick() {
        if (node.now() < nextCheckAt) {
            return;
        }
        nextCheckAt = node.now() + node.timing.heartbeatNanos();
        String leader = node.leaderName();
        if (node.delivery.hasGap() && leader != null) {
            install(leader, log.base());
        }
        if (log.base() < checkpointIndex && neededAfter() >= checkpointIndex) {
            compact(checkpointIndex, false);
        }
        if (!checkpointingForSize
                && !installing
                && node.delivery.delivered() > checkpointIndex
                && log.sizeInBytes() - sizeAfterCheckpoint >= node.raft.maxLogSize()) {
            checkpointingForSize = true;
            CompletableFuture<Void> done = new CompletableFuture<>();
            CompletableFuture<?> _ = done.whenComplete((ignored, error) -> node.raft.execute(() -> {
                checkpointingForSize = false;
                sizeAfterCheckpoint = log.sizeInBytes();
            }));
            checkpoint(done);
        }
    }

    /**
     * Returns the highest index up to which the log can be compacted without removing entries that a follower still
     * needs. Followers that are fetching a snapshot count too.
     */
    private long neededAfter() {
        long index = Long.MAX_VALUE;
        Leadership leadership = node.leadership();
        if (leadership != null && log.sizeInBytes() < MAX_RETAINED_BYTES) {
            for (Peer peer : leadership.peers()) {
                if (peer.identity() != null && peer.silentNanos() <= PATIENCE * node.timing.electionNanos()) {
                    index = Math.min(index, peer.neededAfter());
                }
            }
        }
        return index;
    }
}
