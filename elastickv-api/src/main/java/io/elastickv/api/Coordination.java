package io.elastickv.api;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Provides cluster-wide locks, semaphores, latches, leader elections and ephemeral entries. Obtain an instance from
 * {@link ElastickvNode#coordination()}. Implementations are thread-safe.
 *
 * <pre>{@code
 * try (Grant grant = node.coordination().mutex("report").acquire()) {
 *     // The write takes effect only if this node still holds the lock.
 *     node.store().execute(Batch.builder()
 *             .require(grant.fence())
 *             .put(Bytes.utf8("report"), Bytes.utf8("done"))
 *             .build());
 * }
 * }</pre>
 *
 * <p>These objects are identified by name and do not have to be created first. A name has 1 to 1,024 bytes in UTF-8.
 * Locks, semaphores and elections share one namespace, and latches have their own.
 *
 * <p>A node holds its locks, permits and leaderships under a lease, which the node renews automatically. When the node
 * is closed, everything that it holds is released, and its waiting requests are withdrawn. If the node crashes or is
 * cut off from the cluster, the same happens when the lease expires. A holder can therefore lose a lock without
 * noticing in time; use a fencing token ({@link Fence}) to reject the writes of such a former holder.
 */
public interface Coordination {
    /**
     * Returns a view that uses a different lease duration. The lease duration determines how long a lock stays held
     * after its holder's node stops responding. The default is 10 seconds.
     *
     * @param lease the lease duration, from 1 second to 1 day
     * @return a view with the given lease duration
     * @throws IllegalArgumentException if the duration is out of range
     */
    Coordination withLease(Duration lease);

    /**
     * Returns a reentrant lock that is held by a thread. This lock is the write lock of the {@link #readWriteLock} with
     * the same name.
     *
     * @param name the name of the lock
     * @return the lock, which this method does not acquire
     * @throws InvalidRequestException if the name is empty or too long
     */
    default FencedLock lock(String name) {
        return readWriteLock(name).writeLock();
    }

    /**
     * Returns a lock that can be held by many readers or by one writer.
     *
     * @param name the name of the lock
     * @return the read-write lock, which this method does not acquire
     * @throws InvalidRequestException if the name is empty or too long
     */
    FencedReadWriteLock readWriteLock(String name);

    /**
     * Returns the {@link #lock} with the given name as a semaphore that has one permit. In this form, the lock is not
     * reentrant, and any thread may release the lock by closing the {@link Grant}.
     *
     * @param name the name of the lock
     * @return a semaphore with one permit
     * @throws InvalidRequestException if the name is empty or too long
     */
    DistributedSemaphore mutex(String name);

    /**
     * Returns a semaphore. All callers that use the semaphore at the same time must pass the same number of permits.
     *
     * @param name the name of the semaphore
     * @param permits the total number of permits
     * @return the semaphore
     * @throws IllegalArgumentException if {@code permits} is less than 1
     * @throws InvalidRequestException if the name is empty or too long
     */
    DistributedSemaphore semaphore(String name, int permits);

    /**
     * Returns a countdown latch. All callers that use the latch must pass the same initial count.
     *
     * @param name the name of the latch
     * @param count the initial count
     * @return the latch
     * @throws IllegalArgumentException if {@code count} is negative
     * @throws InvalidRequestException if the name is empty or too long
     */
    DistributedLatch latch(String name, long count);

    /**
     * Enters this node as a candidate in a leader election. This method returns immediately.
     *
     * @param name the name of the election
     * @param listener is notified when this node gains or loses the leadership
     * @return the candidacy, which the caller closes to withdraw from the election
     * @throws InvalidRequestException if the name is empty or too long
     */
    Election elect(String name, Election.Listener listener);

    /**
     * Returns the node that leads an election or holds a lock or semaphore. If there are several holders, this method
     * returns the node that has been a holder the longest.
     *
     * @param name the name of the election, lock or semaphore
     * @return the name of the node, or an empty optional if there is no holder
     * @throws InvalidRequestException if the name is empty or too long
     * @throws UnavailableException if the cluster cannot be reached within the request timeout
     */
    Optional<String> holder(String name);

    /**
     * Enters this node as a candidate that publishes a value, such as its address, while it leads. Other nodes read the
     * value with {@link #leader} or {@link #observe}. During a rolling upgrade from a release without this method, a
     * candidate with a non-empty value starts to campaign when the upgrade is complete.
     *
     * @param name the name of the election
     * @param value the value, which has at most 4,096 bytes
     * @param listener is notified when this node gains or loses the leadership
     * @return the candidacy, which the caller closes to withdraw from the election
     * @throws InvalidRequestException if the name is empty or too long, or if the value is too long
     */
    default Election elect(String name, Bytes value, Election.Listener listener) {
        throw new UnsupportedOperationException("this implementation does not support elections with values");
    }

    /**
     * Returns the leader of an election with its fence and its value. For a lock or semaphore, this method returns the
     * holder that was granted first.
     *
     * @param name the name of the election
     * @return the leader, or an empty optional if there is no leader
     * @throws InvalidRequestException if the name is empty or too long
     * @throws UnavailableException if the cluster cannot be reached within the request timeout, or if some nodes run a
     *     release without this method
     */
    default Optional<LockHolder> leader(String name) {
        throw new UnsupportedOperationException("this implementation does not support leader");
    }

    /**
     * Follows the {@link #leader} of an election without becoming a candidate. The listener first receives the current
     * leader, and then each change. If the leader changes several times in quick succession, the listener may receive
     * only the latest leader. The listener is called on the node's threads, and never concurrently. An exception from
     * the listener is logged. The observation continues after outages, until it is closed or the node stops.
     *
     * @param name the name of the election
     * @param listener receives the leader, or an empty optional if there is no leader
     * @return the registration, which the caller closes to stop observing
     * @throws InvalidRequestException if the name is empty or too long
     */
    default Watch.Registration observe(String name, Consumer<Optional<LockHolder>> listener) {
        throw new UnsupportedOperationException("this implementation does not support observe");
    }

    /**
     * Writes a value that exists only for as long as this node renews its lease. The value replaces any current value
     * of the key. A backup does not contain ephemeral values.
     *
     * @param key the key
     * @param value the value
     * @return the entry, which the caller closes to delete the value before the node closes
     * @throws InvalidRequestException if the key or the value exceeds its limit
     * @throws NotAppliedException if the value was not written, for example because some nodes run a release without
     *     this method
     * @throws OutcomeUnknownException if the value may have been written, in which case the node deletes the value
     */
    default EphemeralEntry putEphemeral(Bytes key, Bytes value) {
        throw new UnsupportedOperationException("this implementation does not support putEphemeral");
    }

    /**
     * Like {@link #putEphemeral}, but does not block. If the caller cancels the returned future, the node deletes the
     * value.
     *
     * @param key the key
     * @param value the value
     * @return a future of the entry
     * @throws InvalidRequestException if the key or the value exceeds its limit
     */
    default CompletableFuture<EphemeralEntry> putEphemeralAsync(Bytes key, Bytes value) {
        throw new UnsupportedOperationException("this implementation does not support putEphemeralAsync");
    }
}
