package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.core.model.HistoryReplacedException;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reopens failed replicas from their checkpoints and logs, as a restart of the node would. Reopening can succeed
 * because a failure may have a temporary cause, such as a lack of memory. The delay between attempts doubles after each
 * failed attempt. Thread-safe.
 *
 * <p>A failed replica does no work until it is reopened. In the meantime, the node's log must keep all entries that the
 * replica has not applied.
 */
final class ReplicaReopener {

    /** Creates the replica that replaces a failed one. Blocks while the replica's state is read. */
    interface Opening {
        void open(ShardHost failed);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaReopener.class);
    private static final long FORGOTTEN_NANOS = 600_000_000_000L;

    private record Attempts(int count, long notBeforeNanos, boolean inProgress) {}

    private final String self;
    private final NodeLog log;
    private final NodeDirectory directory;
    private final Executor blocking;
    private final LongSupplier nanos;
    private final Map<Integer, Attempts> attempts = new ConcurrentHashMap<>();

    /**
     * Creates an instance.
     *
     * @param blocking runs the tasks that read states from disk
     * @param nanos a monotonic clock
     */
    ReplicaReopener(String self, NodeLog log, NodeDirectory directory, Executor blocking, LongSupplier nanos) {
        this.self = self;
        this.log = log;
        this.directory = directory;
        this.blocking = blocking;
        this.nanos = nanos;
    }

    /**
     * Returns whether the replica has failed and can be recreated only by replaying the log of its parent shard. The
     * parent is the shard whose split created this shard. A replica needs the parent's log if the replica has no stored
     * state and no other member can send a snapshot.
     */
    static boolean needsItsParent(ShardHost host) {
        return host.group().status().failed() && !hasStateOfItsOwn(host) && !hasPeers(host);
    }

    /**
     * Returns whether the replica can be reopened without replaying another shard's log. A shard that was created by a
     * split got its initial data from a parent shard, and may still need the parent's log. The result is true in any of
     * these cases:
     *
     * <ul>
     *   <li>The shard was not created by a split.
     *   <li>The replica has a checkpoint (saved state) of its own.
     *   <li>The replica is about to replace its state with a snapshot from the leader.
     * </ul>
     */
    static boolean hasStateOfItsOwn(ShardHost host) {
        return !host.origin().isSplitOff()
                || host.checkpoints().isSound()
                || host.group().replaced() != null;
    }

    /**
     * Returns whether the replica can get a snapshot from another member. Such a replica can be reopened without any
     * key-value data. The reopened replica keeps its log and its vote, and waits for the snapshot.
     */
    static boolean hasPeers(ShardHost host) {
        return host.group().status().committedConfiguration().members().size() > 1;
    }

    /** Returns whether the replica of {@code shard} is being reopened, in which case its data must not be touched. */
    boolean isInProgress(int shard) {
        Attempts present = attempts.get(shard);
        return present != null && present.inProgress;
    }

    /** Lets the next attempt begin without a delay. */
    void hurry(int shard) {
        attempts.compute(shard, (key, now) -> new Attempts(0, nanos.getAsLong(), now != null && now.inProgress));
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
            attempts.put(shard, new Attempts(0, now + Backoff.REOPEN.firstNanos(), false));
            return false;
        }
        if (now - before.notBeforeNanos < 0) {
            return false;
        }
        long wait = Backoff.REOPEN.nanos(before.count + 1);
        attempts.put(shard, new Attempts(before.count + 1, now + wait, true));
        return true;
    }

    /**
     * Reopens the replica in the background. Must be called on the event loop of the failed group.
     *
     * @param stop stops the remaining activity of the group
     */
    void open(ShardHost failed, Runnable stop, Opening opening) {
        failed.loop().assertInLoop();
        try {
            stop.run();
            openBehindTheLog(failed, opening);
        } catch (RuntimeException | Error e) {
            end(failed.groupId());
            throw e;
        }
    }

    private void openBehindTheLog(ShardHost failed, Opening opening) {
        int shard = failed.groupId();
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
        // The log writes the batches of one event loop in order. Once this batch is durable, all earlier writes of the
        // group are durable too.
        log.submit(batch.addCommit(shard, log.group(shard).commitIndex()));
    }

    private void openNow(ShardHost failed, Opening opening) {
        int shard = failed.groupId();
        boolean hadFailed = failed.group().status().failed();
        try {
            failed.close();
            HistoryReplacedException replaced = failed.group().replaced();
            if (replaced != null) {
                startOver(shard, replaced);
            }
            opening.open(failed);
            LOG.info(
                    "node {}: the replica of {} {}is open again",
                    self,
                    GroupName.of(shard),
                    hadFailed ? "that had failed " : "");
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
     * Discards the replica's stored data, so that the replica fetches its whole state from the leader. Only the Raft
     * term and vote are kept.
     *
     * <p>Suppose that the other replicas have lost some log entries, for example in a power failure, and the Raft group
     * has continued without those entries. This replica still has the entries, so its data no longer matches the
     * group's data and must be discarded.
     *
     * <p>A crash during this method does no harm. After the restart, the replica loads its newest checkpoint, notices
     * again that it conflicts with the group, and calls this method again.
     */
    private void startOver(int shard, HistoryReplacedException replaced) {
        LOG.warn(
                "node {}: other replicas of {} lost writes that were only in memory. The loss was accepted,"
                        + " and the Raft group continued without those log entries. This node's replica still has the"
                        + " entries, so its data no longer matches the group's: {}. This replica now discards its"
                        + " data and fetches the leader's state",
                self,
                GroupName.of(shard),
                replaced.getMessage());
        ShardRecovery.forget(shard, log, replaced.upToTerm());
        ShardFactory.deleteCheckpoints(directory, shard);
    }

    private void end(int shard) {
        attempts.computeIfPresent(shard, (key, now) -> new Attempts(now.count, now.notBeforeNanos, false));
    }
}
