package io.elastickv.api;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Live statistics about the memory, transactions, locks, watches and replicas of one node. The methods read only the
 * node's local state, so they also work while the cluster has no majority. Implementations are thread-safe.
 *
 * <p>Most applications do not use this interface directly, but publish the statistics with {@code ElastickvMetrics}
 * from the module {@code elastickv-micrometer}.
 *
 * @see ElastickvNode#statistics()
 */
public interface NodeStatistics {

    /**
     * Returns how much memory the node uses.
     *
     * @return the memory, or an empty optional if the node stores no data
     */
    Optional<MemoryInfo> memory();

    /**
     * Returns how the JVM's heap is divided. All nodes in a JVM share one budget, and report the same figures.
     *
     * <p>The account {@code application} is the live heap that the nodes do not count, according to the latest complete
     * garbage collection. The figure can therefore be too low while the heap has ample room. The account {@code data}
     * has the entries and indexes, and {@code free} is the rest of the maximum heap. The other accounts, such as
     * {@code requests}, {@code replies} and {@code caches}, get less room as {@code free} falls.
     *
     * @return the bytes of each account, by its name; always the same names in the same order
     */
    default Map<String, Long> heapAccounts() {
        return Map.of();
    }

    /**
     * Returns the number of reads that this node has answered under a read lease, on the calling thread and without a
     * message. These reads also count in {@link CallMetrics#operations()}. A read that has waited for a write or for
     * the disk does not count.
     *
     * @return the number of reads since the node started, or 0 if the node does not use lease reads
     */
    default long leaseReads() {
        return 0;
    }

    /**
     * Returns the number of linearizable reads of keys and partitions that do not count in {@link #leaseReads()}.
     *
     * @return the number of reads since the node started
     */
    default long leaseMisses() {
        return 0;
    }

    /**
     * Returns the heap that this node uses for leases on single keys, both as a holder and as a shard's leader.
     *
     * @return an estimate in bytes
     */
    default long keyLeaseBytes() {
        return 0;
    }

    /**
     * Returns a quantile of the duration of this node's read requests in the last 10 to 20 seconds, including failed
     * requests. A call can consist of several requests. Reads that the calling thread answers, such as
     * {@link #leaseReads()}, are not measured.
     *
     * @param quantile a number from 0 to 1, such as 0.5 for the median
     * @return the duration with an error of at most 7 %, or an empty optional if no request has ended in that period
     * @throws IllegalArgumentException if the quantile is out of range
     */
    default Optional<Duration> readLatency(double quantile) {
        return Optional.empty();
    }

    /**
     * Returns a quantile of the duration of this node's write requests, as {@link #readLatency} does for reads.
     *
     * @param quantile a number from 0 to 1, such as 0.5 for the median
     * @return the duration, or an empty optional if no request has ended recently
     * @throws IllegalArgumentException if the quantile is out of range
     */
    default Optional<Duration> writeLatency(double quantile) {
        return Optional.empty();
    }

    /**
     * Returns the number of transactions that have finished on this node. The number includes the operations that run
     * as transactions internally: function calls, snapshot reads, and {@code compute} calls on contended keys.
     *
     * @return the number of transactions since the node started
     */
    long transactions();

    /**
     * Returns how often an attempt of a transaction on this node was discarded because of concurrent writes. The node
     * repeats such an attempt automatically.
     *
     * @return the number of conflicts since the node started
     */
    long transactionConflicts();

    /**
     * Returns the number of calls on this node that are waiting for a lock or a semaphore. Candidates in an election do
     * not count.
     *
     * @return the number of waiting calls
     */
    int lockWaiters();

    /**
     * Returns how long the oldest of the {@link #lockWaiters()} has been waiting.
     *
     * @return the waiting time, or zero if no call is waiting
     */
    Duration longestLockWait();

    /**
     * Returns the number of watch subscriptions on this node, including the subscriptions of near caches.
     *
     * @return the number of subscriptions
     */
    int watchSubscribers();

    /**
     * Returns how long the slowest watch subscriber on this node has been behind. A subscriber counts as behind in
     * three situations:
     *
     * <ul>
     *   <li>Changes have been fetched for the subscriber, but the subscriber has not consumed them yet.
     *   <li>The subscriber is catching up with a backlog of changes.
     *   <li>A shard with watched keys does not answer.
     * </ul>
     *
     * @return the lag, or zero if all subscribers are up to date
     */
    Duration watchLag();

    /**
     * Returns the age of the newest copy of the data in the cluster's meeting place. While the cluster ships its log,
     * the result equals {@link #shippingLag}. Below cluster version 5, the result is the age of the newest verified
     * backup, or the time since this node started if there is no backup yet.
     *
     * @return the age, or an empty optional if the node has no meeting place
     */
    default Optional<Duration> backupAge() {
        return Optional.empty();
    }

    /**
     * Returns how long ago the meeting place was last known to have all committed writes. The lag is normally about a
     * second or less. It grows while the log cannot be shipped, and while this node is cut off from the node that ships
     * the log.
     *
     * @return the lag, or an empty optional if the node has no meeting place, stores no data, or is in a cluster below
     *     version 5
     */
    default Optional<Duration> shippingLag() {
        return Optional.empty();
    }

    /**
     * Returns when the last verification began that read the whole log in the meeting place and found no damage.
     *
     * @return the time, or an empty optional if no log is shipped, or this node knows of no such verification yet
     */
    default Optional<Instant> lastLogVerification() {
        return Optional.empty();
    }

    /**
     * Returns how often the cluster has continued after a {@linkplain ClusterAdmin#acceptLoss loss of data}, according
     * to its meeting place.
     *
     * @return the number of losses, or 0 if the node has no meeting place
     */
    default long acceptedLosses() {
        return 0;
    }

    /**
     * Adds a listener for measurements. The node measures its replicas only while at least one listener is registered.
     *
     * @param listener the listener to add
     * @return the registration, which removes the listener when it is closed
     */
    Watch.Registration subscribe(Listener listener);

    /**
     * Receives measurements on the node's threads. A listener must be thread-safe and must not block. The node logs the
     * exceptions that a listener throws.
     */
    interface Listener {

        /**
         * Called when a call on this node has stopped waiting for a lock or a semaphore.
         *
         * @param duration the time from the start of the call, including the time to replicate the request
         * @param acquired false if the call timed out, failed or was cancelled
         */
        default void lockWaitEnded(Duration duration, boolean acquired) {}

        /**
         * Called about once per second, and a last time with an empty list when the node closes. The calls do not
         * overlap.
         *
         * @param replicas the shard replicas on this node
         */
        default void replicasMeasured(List<Replica> replicas) {}
    }

    /**
     * The measurements of a shard's replica on this node. The counters start at an arbitrary value, and start again if
     * the replica is rebuilt.
     *
     * @param shard the ID of the shard
     * @param leader whether this replica leads the shard
     * @param reads counts the reads that this replica has served
     * @param writes counts the writes that this replica has applied; all replicas of a shard apply the same writes
     * @param entries the number of stored entries
     * @param followerLags for each follower of the shard, the number of committed log entries that the follower lacks.
     *     The map's keys are node names. If this replica is not the leader, the map is empty.
     */
    record Replica(int shard, boolean leader, long reads, long writes, long entries, Map<String, Long> followerLags) {}
}
