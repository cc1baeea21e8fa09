package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.core.HistoryReplacedException;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens replicas anew that have failed, from their checkpoints and their logs, as the next start of the node would:
 * what was in the way may have gone, such as a lack of memory that the application had used up. Until then the replica
 * helps nobody, and the node's log keeps what it has not applied. After each failure it waits twice as long.
 * Thread-safe.
 */
final class ReplicaRevival {

    /** Makes a replica that takes the place of one that has failed; blocks while its state is read. */
    interface Opening {
        void open(ShardHost failed);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRevival.class);
    private static final long FIRST_WAIT_NANOS = 1_000_000_000L;
    private static final int MOST_DOUBLINGS = 8;
    private static final long FORGOTTEN_NANOS = 600_000_000_000L;

    private record Attempts(int count, long notBeforeNanos, boolean underWay) {}

    private final String self;
    private final NodeLog log;
    private final IntConsumer deleteCheckpoints;
    private final Executor blocking;
    private final LongSupplier nanos;
    private final Map<Integer, Attempts> attempts = new ConcurrentHashMap<>();

    /**
     * @param deleteCheckpoints of a shard
     * @param blocking runs what reads states from the disk
     * @param nanos a monotonic clock
     */
    ReplicaRevival(String self, NodeLog log, IntConsumer deleteCheckpoints, Executor blocking, LongSupplier nanos) {
        this.self = self;
        this.log = log;
        this.deleteCheckpoints = deleteCheckpoints;
        this.blocking = blocking;
        this.nanos = nanos;
    }

    /** Whether it has failed, and only the replay of its parent's log can make it again: nobody else has its state. */
    static boolean needsItsParent(ShardHost host) {
        return host.group().status().failed() && !hasStateOfItsOwn(host) && !hasPeers(host);
    }

    /**
     * What was split off and has no checkpoint yet can be made from its parent's log only; unless the leader is to give
     * it a state anyway.
     */
    static boolean hasStateOfItsOwn(ShardHost host) {
        return !host.birth().isSplitOff()
                || host.checkpoints().isSound()
                || host.group().replaced() != null;
    }

    /** Whether it may get a state from others: opened without one it keeps its log and its vote, and waits for that. */
    static boolean hasPeers(ShardHost host) {
        return host.group().status().committedConfiguration().members().size() > 1;
    }

    /** Whether a replica of {@code shard} is being opened anew, so that its data must not be touched. */
    boolean isGoingOn(int shard) {
        Attempts present = attempts.get(shard);
        return present != null && present.underWay;
    }

    /** Whether it is time to try it; if so it has begun, and {@link #open} must follow. */
    boolean begin(int shard) {
        long now = nanos.getAsLong();
        Attempts before = attempts.get(shard);
        if (before != null && before.underWay) {
            return false;
        }
        if (before == null || now - before.notBeforeNanos > FORGOTTEN_NANOS) {
            attempts.put(shard, new Attempts(0, now + FIRST_WAIT_NANOS, false));
            return false;
        }
        if (now - before.notBeforeNanos < 0) {
            return false;
        }
        long wait = FIRST_WAIT_NANOS << Math.min(before.count + 1, MOST_DOUBLINGS);
        attempts.put(shard, new Attempts(before.count + 1, now + wait, true));
        return true;
    }

    /**
     * Opens it anew; on the loop of the group that has failed.
     *
     * @param stop ends what the group may still do
     */
    void open(ShardHost failed, Runnable stop, Opening opening) {
        try {
            stop.run();
            openBehindTheLog(failed, opening);
        } catch (RuntimeException | Error e) {
            end(failed.group().groupId());
            throw e;
        }
    }

    private void openBehindTheLog(ShardHost failed, Opening opening) {
        int shard = failed.group().groupId();
        LogBatch batch = new LogBatch(new LogBatch.Completion() {
            @Override
            public void durable() {
                try {
                    blocking.execute(() -> openNow(failed, opening));
                } catch (RuntimeException | Error e) { // the node is closing, or there is no thread to be had
                    end(shard);
                    LOG.debug("{}: not now", GroupName.of(shard), e);
                }
            }

            @Override
            public void failed(Throwable cause) {
                end(shard);
                LOG.debug("the log has failed, and so has the node", cause);
            }
        });
        // What the group has had written is behind it then: the batches of one loop are kept in order.
        log.submit(batch.addCommit(shard, log.group(shard).commitIndex()));
    }

    private void openNow(ShardHost failed, Opening opening) {
        int shard = failed.group().groupId();
        try {
            failed.close();
            HistoryReplacedException replaced = failed.group().replaced();
            if (replaced != null) {
                startOver(shard, replaced);
            }
            opening.open(failed);
            LOG.info("node {}: the replica of {} that had failed is open again", self, GroupName.of(shard));
        } catch (RejectedExecutionException e) {
            LOG.debug("the node is closing", e);
        } catch (RuntimeException | Error e) {
            LOG.error(
                    "node {}: the replica of {} could not be opened again, it is tried later",
                    self,
                    GroupName.of(shard),
                    e);
        } finally {
            end(shard);
        }
    }

    /**
     * Gives up what the replica has, but its term and vote, so that it gets all from its leader. After a crash in
     * between it has its newest checkpoint again, learns again that it is not that of the group, and comes back here.
     */
    private void startOver(int shard, HistoryReplacedException replaced) {
        LOG.warn(
                "node {}: {} went on without what this replica has from before a loss of memory that was"
                        + " accepted: {}. The replica gives it up and gets the state of its leader",
                self,
                GroupName.of(shard),
                replaced.getMessage());
        ShardRecovery.forget(shard, log, replaced.upToTerm());
        deleteCheckpoints.accept(shard);
    }

    private void end(int shard) {
        attempts.computeIfPresent(shard, (key, now) -> new Attempts(now.count, now.notBeforeNanos, false));
    }
}
