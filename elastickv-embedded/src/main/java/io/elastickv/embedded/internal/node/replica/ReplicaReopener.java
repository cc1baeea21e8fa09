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
 * Reopens failed replicas from their checkpoints and logs, as a restart of the node would. Reopening can succeed
 * because the cause of a failure may be temporary, such as a lack of memory. Until it is reopened, a failed replica
 * does no work, and the node's log must keep the entries that the replica has not applied. The delay between attempts
 * doubles after each failed attempt. Thread-safe.
 */
final class ReplicaReopener {

    /** Creates the replica that replaces a failed one. Blocks while the replica's state is read. */
    interface Opening {
        void open(ShardHost failed);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaReopener.class);
    private static final long FIRST_WAIT_NANOS = 1_000_000_000L;
    private static final int MOST_DOUBLINGS = 8;
    private static final long FORGOTTEN_NANOS = 600_000_000_000L;

    private record Attempts(int count, long notBeforeNanos, boolean inProgress) {}

    private final String self;
    private final NodeLog log;
    private final IntConsumer deleteCheckpoints;
    private final Executor blocking;
    private final LongSupplier nanos;
    private final Map<Integer, Attempts> attempts = new ConcurrentHashMap<>();

    /**
     * Creates an instance.
     *
     * @param deleteCheckpoints deletes the checkpoints of a shard
     * @param blocking runs the tasks that read states from disk
     * @param nanos a monotonic clock
     */
    ReplicaReopener(String self, NodeLog log, IntConsumer deleteCheckpoints, Executor blocking, LongSupplier nanos) {
        this.self = self;
        this.log = log;
        this.deleteCheckpoints = deleteCheckpoints;
        this.blocking = blocking;
        this.nanos = nanos;
    }

    /**
     * Returns whether the replica has failed and can be recreated only by replaying the log of the shard that it was
     * split off from. That is the case if it has no stored state of its own and no other member can send it a snapshot.
     */
    static boolean needsItsParent(ShardHost host) {
        return host.group().status().failed() && !hasStateOfItsOwn(host) && !hasPeers(host);
    }

    /**
     * Returns whether the replica can be reopened without replaying another shard's log. This is always true for a
     * shard that was not created by a split. A shard that was split off from a parent shard got its initial data from
     * the parent. Its replica therefore needs the parent's log, unless the replica has a checkpoint (saved state) of
     * its own or is about to replace its state with a snapshot from its leader.
     */
    static boolean hasStateOfItsOwn(ShardHost host) {
        return !host.origin().isSplitOff()
                || host.checkpoints().isSound()
                || host.group().replaced() != null;
    }

    /**
     * Returns whether the replica can get a snapshot from another member. If so, the replica can be reopened without
     * its key-value data. It then keeps its log and its vote, and waits for the snapshot.
     */
    static boolean hasPeers(ShardHost host) {
        return host.group().status().committedConfiguration().members().size() > 1;
    }

    /** Returns whether the replica of {@code shard} is being reopened, in which case its data must not be touched. */
    boolean isInProgress(int shard) {
        Attempts present = attempts.get(shard);
        return present != null && present.inProgress;
    }

    /**
     * Starts an attempt to reopen the shard's replica if the delay before the next attempt has passed. If this method
     * returns true, the caller must call {@link #open}.
     */
    boolean begin(int shard) {
        long now = nanos.getAsLong();
        Attempts before = attempts.get(shard);
        if (before != null && before.inProgress) {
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
     * Reopens the replica in the background. Must be called on the event loop of the failed group.
     *
     * @param stop stops the remaining activity of the group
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
                } catch (RuntimeException | Error e) { // The node is closing, or no thread could be started.
                    end(shard);
                    LOG.debug("{}: reopening the replica could not be started", GroupName.of(shard), e);
                }
            }

            @Override
            public void failed(Throwable cause) {
                end(shard);
                LOG.debug("a replica is not reopened because the node's log has failed", cause);
            }
        });
        // The log writes the batches of one event loop in order. When this batch is durable, so are all earlier writes
        // of the group.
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
                    "node {}: the failed replica of {} could not be opened again; another attempt follows later",
                    self,
                    GroupName.of(shard),
                    e);
        } finally {
            end(shard);
        }
    }

    /**
     * Discards everything that the replica has stored except its term and vote, so that the replica fetches its whole
     * state from the leader. This is necessary when the replica still has entries that the rest of the group has lost
     * and continued without. If the node crashes during this method, the replica loads its newest checkpoint, detects
     * those entries again, and calls this method again.
     */
    private void startOver(int shard, HistoryReplacedException replaced) {
        LOG.warn(
                "node {}: {} lost writes that were only in memory, and the loss was accepted. The group has"
                        + " continued without some log entries that this replica"
                        + " still has: {}. The replica discards its data and fetches the state of its leader",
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
