package io.elastickv.api;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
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
     * <p>IDs do not show the order of the messages. After {@code clear()} or an import, the queue continues at a
     * distant random ID, so a repetition is practically impossible.
     *
     * @return the ID, which the queue never gives to another message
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
     * Returns the time at which the message was enqueued, according to the clock of the shard's leader.
     *
     * @return the time, or an empty optional if the message was enqueued before the cluster had cluster version 4
     */
    default Optional<Instant> enqueuedAt() {
        return Optional.empty();
    }

    /**
     * Returns why the last delivery of a {@linkplain DistributedQueue#deadLetters listed dead letter} has failed. The
     * text is the reason that the consumer has passed to {@link #reject(Duration, String)}, or the exception of a
     * listener's handler or of the codec. Otherwise, the text says whether the delivery was rejected or timed out.
     *
     * @return the reason, or an empty optional if this message is not a listed dead letter or its last delivery
     *     preceded cluster version 4
     */
    default Optional<String> deadLetterReason() {
        return Optional.empty();
    }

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
     * @return a future that completes with the result of {@link #reject(Duration)}
     */
    CompletableFuture<Boolean> rejectAsync(Duration delay);

    /**
     * Returns the message to the queue like {@link #reject(Duration)}. If the message becomes a dead letter, the queue
     * keeps the first 500 characters of the reason as the {@link #deadLetterReason}.
     *
     * @param delay the time after which the message can be received again; zero or a negative value means no delay
     * @param reason why the message could not be processed
     * @return true if this call rejected the message, or false if this delivery is stale
     */
    default boolean reject(Duration delay, String reason) {
        return reject(delay);
    }

    /**
     * Returns the message to the queue with a reason, without blocking.
     *
     * @param delay the time after which the message can be received again
     * @param reason why the message could not be processed
     * @return a future that completes with the result of {@link #reject(Duration, String)}
     */
    default CompletableFuture<Boolean> rejectAsync(Duration delay, String reason) {
        return rejectAsync(delay);
    }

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
