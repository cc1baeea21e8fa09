package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the data of removed replicas: first the log entries, then the checkpoints. Thread-safe.
 *
 * <p>Before a replica's data is deleted, the removal is recorded in the node's replica list on disk. If a crash
 * interrupts the deletion, the next startup finds the record and completes the deletion.
 */
final class ReplicaRemoval {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRemoval.class);
    private static final long LOG_WAIT_SECONDS = 30;
    private static final String CLOSING = "the node is closing; the next start deletes the remaining files";

    private final String self;
    private final NodeLog log;
    private final NodeDirectory directory;
    private final Executor freeing;
    private final Set<Integer> beingRemoved = ConcurrentHashMap.newKeySet();
    /** The shards in {@link #beingRemoved} whose checkpoints could not be deleted. */
    private final Set<Integer> left = ConcurrentHashMap.newKeySet();

    /**
     * Creates an instance. {@code freeing} runs the tasks that release a removed replica's memory and delete its
     * checkpoints. These tasks may block until other threads have finished reading the replica's data.
     */
    ReplicaRemoval(String self, NodeLog log, NodeDirectory directory, Executor freeing) {
        this.self = self;
        this.log = log;
        this.directory = directory;
        this.freeing = freeing;
    }

    /** Returns whether the data of a replica of {@code shard} is still being deleted. */
    boolean isInProgress(int shard) {
        return beingRemoved.contains(shard);
    }

    /**
     * Completes the deletions that the previous run of the node may have left unfinished. Blocks on disk I/O.
     *
     * @param shards the shards whose local replica was removed and has not been replaced
     */
    void finish(Collection<Integer> shards) {
        List<CompletableFuture<Boolean>> ends = new ArrayList<>();
        for (int shard : shards) {
            GroupLog group = log.group(shard);
            if (group.lastIndex() > 0 || !group.hardState().equals(HardState.INITIAL)) {
                LOG.debug(
                        "node {}: completing the removal of the replica of {}, which the last run left unfinished",
                        self,
                        GroupName.of(shard));
                CompletableFuture<Boolean> end = end(shard);
                while (log.isStepped() && !end.isDone() && log.step()) {
                    // A simulated log has no writer thread, so drive it until the batch is written.
                }
                ends.add(end);
            }
            // Mark the shard as being removed. If the shard's old files cannot be deleted, the mark stays. The mark
            // then keeps a new replica from being created on top of the old files.
            begin(shard);
            deleteCheckpoints(shard);
        }
        try {
            for (CompletableFuture<Boolean> end : ends) {
                end.get(LOG_WAIT_SECONDS, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the log was written", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("the log could not be written: " + e, e);
        }
    }

    /**
     * Removes the shard's Raft group from the node's shared write-ahead log. The removal is written after all log
     * writes that this thread has already submitted.
     */
    private CompletableFuture<Boolean> end(int shard) {
        LogWrite removal = new LogWrite();
        log.submit(removal.batch.addRemoved(shard));
        return removal.done;
    }

    /** Records that the removal of a replica has started. */
    void begin(int shard) {
        beingRemoved.add(shard);
    }

    /**
     * Marks the removal of a replica as finished without deleting anything. Used for a replica that was registered on
     * this node but has no data.
     */
    void nothingLeft(int shard) {
        beingRemoved.remove(shard);
    }

    /**
     * Deletes all data of a replica. Must be called on the group's event loop, after the group is closed.
     *
     * @param close frees the replica's memory
     */
    void delete(int shard, Runnable close) {
        // The removal record is written after the group's last log write. This order is guaranteed because this code
        // runs on the group's event loop, and the log writes each loop's batches in the order of submission.
        CompletableFuture<Boolean> _ = end(shard).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "node {}: {}: the removal of the replica could not be written to the log",
                        self,
                        GroupName.of(shard),
                        failure);
            }
            free(shard, close, failure == null);
        });
    }

    private void free(int shard, Runnable close, boolean deleting) {
        Runnable task = () -> {
            close.run();
            if (deleting) {
                deleteCheckpoints(shard);
            }
        };
        if (!Tasks.tryExecute(freeing, task, CLOSING)) {
            close.run();
        }
    }

    private void deleteCheckpoints(int shard) {
        try {
            ShardFactory.deleteCheckpoints(directory, shard);
            beingRemoved.remove(shard);
        } catch (RuntimeException e) {
            LOG.warn(
                    "node {}: the data of {} could not be deleted; the deletion is retried",
                    self,
                    GroupName.of(shard),
                    e);
            left.add(shard);
        }
    }

    /** Retries the deletions that have failed. Must be called periodically. */
    void retry() {
        for (int shard : List.copyOf(left)) {
            left.remove(shard);
            Tasks.tryExecute(freeing, () -> deleteCheckpoints(shard), CLOSING);
        }
    }
}
