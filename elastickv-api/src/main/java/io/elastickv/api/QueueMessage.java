package io.elastickv.api;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * One delivery of a message from a {@link DistributedQueue}. Implementations are thread-safe.
 *
 * <p>A delivery becomes <em>stale</em> when its message is acknowledged, rejected, delivered again or deleted. The
 * methods that change the message then do nothing and return false. A delivery does not become stale merely because its
 * visibility timeout has passed.
 *
 * @param <T> the type of the message
 */
public interface QueueMessage<T> {

    /**
     * Returns the ID of the message, which is the same in all deliveries of the message.
     *
     * @return the ID, which is unique within the queue
     */
    long id();

    /**
     * Returns the decoded message.
     *
     * @return the message
     * @throws CodecException if the message is a dead letter that the queue's codec cannot decode
     */
    T value();

    /**
     * Returns the message as it is stored.
     *
     * @return the encoded message
     */
    Bytes bytes();

    /**
     * Returns how often the message has been delivered.
     *
     * @return the number of deliveries, which is 1 for the first delivery
     */
    int deliveries();

    /**
     * Deletes the message from the queue. To acknowledge the message atomically with other writes, use
     * {@link Transaction#acknowledge}.
     *
     * @return true if this call deleted the message, or false if this delivery is stale
     */
    boolean acknowledge();

    /**
     * Deletes the message from the queue without blocking.
     *
     * @return a future that completes with the result of {@link #acknowledge}
     */
    CompletableFuture<Boolean> acknowledgeAsync();

    /**
     * Returns the message to the queue for another delivery. If the message has reached the delivery limit, the message
     * becomes a dead letter at once.
     *
     * @param delay the time after which the message can be received again; zero or a negative value means no delay
     * @return true if this call rejected the message, or false if this delivery is stale
     */
    boolean reject(Duration delay);

    /**
     * Returns the message to the queue without blocking.
     *
     * @param delay the time after which the message can be received again
     * @return a future that completes with the result of {@link #reject}
     */
    CompletableFuture<Boolean> rejectAsync(Duration delay);

    /**
     * Restarts the visibility timeout, so that the consumer has more time for the message.
     *
     * @param timeout the time, from now, for which the message stays hidden from other consumers
     * @return true if this call changed the timeout, or false if this delivery is stale
     * @throws InvalidRequestException if the timeout is less than a millisecond
     */
    boolean extend(Duration timeout);

    /**
     * Restarts the visibility timeout without blocking.
     *
     * @param timeout the time, from now, for which the message stays hidden from other consumers
     * @return a future that completes with the result of {@link #extend}
     */
    CompletableFuture<Boolean> extendAsync(Duration timeout);
}
