package io.elastickv.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A durable work queue that all nodes share. Obtain a queue from {@link ElastickvNode#queue}. Implementations are
 * immutable and thread-safe.
 *
 * <pre>{@code
 * DistributedQueue<String> mails = node.queue("mails", Codecs.utf8());
 * mails.enqueue("ann@example.com");
 *
 * QueueMessage<String> message = mails.receive(Duration.ofSeconds(10)).orElseThrow();
 * send(message.value());
 * message.acknowledge();
 * }</pre>
 *
 * <p>A received message stays in the queue, but is hidden from other consumers for the
 * {@linkplain #withVisibilityTimeout visibility timeout}. If the consumer does not acknowledge the message within that
 * time, the queue delivers the message again. An acknowledged message is never delivered again. A message that reaches
 * the {@linkplain #withMaxDeliveries delivery limit} without an acknowledgement becomes a <em>dead letter</em>, which
 * the queue keeps but no longer delivers.
 *
 * <p>Messages without a delay are first delivered in the order in which they were enqueued. Delayed messages and
 * redeliveries are delivered when they are due, normally ahead of the other messages.
 *
 * <p>The methods fail in the same ways as the operations of the {@link KeyValueStore}. While some nodes still run a
 * release without queues, the methods fail with {@link UnavailableException}. The same applies to deduplication keys,
 * size limits and the operations that take an ID, while some nodes run a release without those features.
 *
 * @param <T> the type of the messages
 * @see Transaction#enqueue(DistributedQueue, Object)
 * @see Transaction#acknowledge
 */
public interface DistributedQueue<T> {
    /** The maximum size of an encoded message (8 MiB). */
    int MAX_MESSAGE_BYTES = 8 << 20;

    /**
     * The numbers of messages in a queue. The numbers are read separately, so a message that changes its state
     * meanwhile may be counted in the wrong state.
     *
     * @param ready the messages that can be received now
     * @param delayed the messages that were enqueued or rejected with a delay that has not passed yet
     * @param inFlight the received messages whose visibility timeout has not passed yet
     * @param deadLetters the messages that have reached the delivery limit
     */
    record Counts(long ready, long delayed, long inFlight, long deadLetters) {
        /**
         * Returns the number of messages that still have to be processed.
         *
         * @return the number of all messages except the dead letters
         */
        public long size() {
            return ready + delayed + inFlight;
        }
    }

    /**
     * The result of an enqueue with {@link EnqueueOptions}.
     *
     * @param id the {@linkplain QueueMessage#id ID} of the new message or, for a duplicate, of the message that holds
     *     the deduplication key
     * @param duplicate true if nothing was added, because another message holds the deduplication key
     */
    record Enqueued(long id, boolean duplicate) {}

    /** A running consumer, as returned by {@link #listen}. */
    interface Listener extends AutoCloseable {
        /**
         * Stops receiving messages, and returns to the queue the messages that have not reached the handler. Those
         * deliveries do not count toward the delivery limit. Then waits for the running handlers for at most the node's
         * request timeout. If a handler calls this method, the method does not wait for the handlers. Closing a
         * listener again has no further effect.
         */
        @Override
        void close();
    }

    /**
     * Returns the name of this queue.
     *
     * @return the name
     */
    String name();

    /**
     * Returns a view of this queue that receives messages with another visibility timeout. The default is 30 seconds.
     *
     * @param timeout the time for which a received message is hidden from other consumers
     * @return the view
     * @throws InvalidRequestException if the timeout is less than a millisecond
     */
    DistributedQueue<T> withVisibilityTimeout(Duration timeout);

    /**
     * Returns a view of this queue that receives messages with another delivery limit. The default is 10.
     *
     * @param deliveries the number of unacknowledged deliveries after which a message becomes a dead letter
     * @return the view
     * @throws InvalidRequestException if the number is not positive
     */
    DistributedQueue<T> withMaxDeliveries(int deliveries);

    /**
     * Returns a view of this queue with another retry delay. The delay applies if a {@linkplain #listen handler} throws
     * an exception, or if a message cannot be decoded. The delay doubles with each delivery of the message, up to 64
     * times the given value. The default is one second.
     *
     * @param delay the delay after the first failed delivery
     * @return the view
     * @throws InvalidRequestException if the delay is negative
     */
    DistributedQueue<T> withRetryDelay(Duration delay);

    /**
     * Returns a view of this queue whose listeners extend the visibility timeout of a message for at most the given
     * time after the handler has started. The default is one hour. Once this time has passed, the visibility timeout
     * runs out, so that another consumer can take over the message of a handler that hangs.
     *
     * @param time the maximum handling time; zero turns the extensions off
     * @return the view
     * @throws InvalidRequestException if the time is negative
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default DistributedQueue<T> withMaxHandlingTime(Duration time) {
        throw new UnsupportedOperationException("withMaxHandlingTime");
    }

    /**
     * Returns a view of this queue that refuses to enqueue with {@link OverloadedException} while the queue holds the
     * given number of messages. Delayed messages, messages in flight and dead letters all count. The limit is exact if
     * all producers use the same limit. By default, a queue has no limit.
     *
     * @param messages the maximum number of messages
     * @return the view
     * @throws InvalidRequestException if the number is not positive
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default DistributedQueue<T> withMaxSize(long messages) {
        throw new UnsupportedOperationException("withMaxSize");
    }

    /**
     * Adds a message to the end of this queue.
     *
     * @param message the message
     * @return the message's {@linkplain QueueMessage#id ID}
     * @throws InvalidRequestException if the encoded message is larger than {@link #MAX_MESSAGE_BYTES}
     */
    default long enqueue(T message) {
        return enqueue(message, Duration.ZERO);
    }

    /**
     * Adds a message that can be received only after a delay.
     *
     * @param message the message
     * @param delay the delay; zero or a negative value means no delay
     * @return the message's {@linkplain QueueMessage#id ID}
     * @throws InvalidRequestException if the encoded message is larger than {@link #MAX_MESSAGE_BYTES}
     */
    long enqueue(T message, Duration delay);

    /**
     * Adds a message, unless another message holds the deduplication key that the options name.
     *
     * @param message the message
     * @param options the delay and the deduplication key
     * @return the message's ID, and whether the message was a duplicate
     * @throws InvalidRequestException if the encoded message is larger than {@link #MAX_MESSAGE_BYTES}
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default Enqueued enqueue(T message, EnqueueOptions options) {
        throw new UnsupportedOperationException("enqueue");
    }

    /**
     * Adds a message to the end of this queue without blocking. The messages of one thread keep their order, even if
     * the thread does not wait for the futures.
     *
     * @param message the message
     * @return a future that completes with the message's ID
     */
    default CompletableFuture<Long> enqueueAsync(T message) {
        return enqueueAsync(message, Duration.ZERO);
    }

    /**
     * Adds a delayed message without blocking.
     *
     * @param message the message
     * @param delay the delay; zero or a negative value means no delay
     * @return a future that completes with the message's ID
     */
    CompletableFuture<Long> enqueueAsync(T message, Duration delay);

    /**
     * Adds a message with options without blocking.
     *
     * @param message the message
     * @param options the delay and the deduplication key
     * @return a future that completes with the result of {@link #enqueue(Object, EnqueueOptions)}
     */
    default CompletableFuture<Enqueued> enqueueAsync(T message, EnqueueOptions options) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("enqueueAsync"));
    }

    /**
     * Deletes a message, whether the message is ready, delayed, in flight or a dead letter. A consumer that has already
     * received the message is not interrupted, but its delivery becomes {@linkplain QueueMessage stale}. Of all
     * cancellations and acknowledgements of one message, at most one returns true.
     *
     * @param id the message's {@linkplain QueueMessage#id ID}
     * @return true if this call deleted the message, or false if the queue has no such message
     * @throws UnsupportedOperationException if the implementation does not override this default method
     * @see Transaction#cancel
     */
    default boolean cancel(long id) {
        throw new UnsupportedOperationException("cancel");
    }

    /**
     * Deletes a message without blocking.
     *
     * @param id the message's {@linkplain QueueMessage#id ID}
     * @return a future that completes with the result of {@link #cancel}
     */
    default CompletableFuture<Boolean> cancelAsync(long id) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("cancelAsync"));
    }

    /**
     * Receives a message, and waits if none is available. The waiting consumers of one node are served in the order of
     * their arrival. If the thread is interrupted, this method throws {@link UnavailableException}, and no message is
     * lost.
     *
     * <p>A message that the codec cannot decode is not returned. Such a message is rejected with the
     * {@linkplain #withRetryDelay retry delay}, and finally becomes a dead letter.
     *
     * @param timeout the maximum time to wait for a message. The queue is checked at least once, even if the timeout is
     *     zero, and that check may take as long as the node's request timeout.
     * @return the message, or an empty optional if no message became available in time
     */
    default Optional<QueueMessage<T>> receive(Duration timeout) {
        return receive(1, timeout).stream().findFirst();
    }

    /**
     * Receives several messages, like {@link #receive(Duration)}. This method returns as soon as at least one message
     * is available. One call returns at most 256 messages, and stops adding messages once they have about 4 MiB.
     *
     * @param maxMessages the maximum number of messages
     * @param timeout the maximum time to wait for the first message
     * @return the messages, or an empty list if no message became available in time
     * @throws InvalidRequestException if {@code maxMessages} is not positive
     */
    List<QueueMessage<T>> receive(int maxMessages, Duration timeout);

    /**
     * Receives a message without blocking. Cancelling the returned future ends the wait, and no message is lost.
     *
     * @param timeout the maximum time to wait for a message
     * @return a future that completes with the result of {@link #receive(Duration)}
     */
    CompletableFuture<Optional<QueueMessage<T>>> receiveAsync(Duration timeout);

    /**
     * Receives several messages without blocking. Cancelling the returned future ends the wait, and no message is lost.
     *
     * @param maxMessages the maximum number of messages
     * @param timeout the maximum time to wait for the first message
     * @return a future that completes with the result of {@link #receive(int, Duration)}
     */
    CompletableFuture<List<QueueMessage<T>>> receiveAsync(int maxMessages, Duration timeout);

    /**
     * Passes messages to a handler until the listener or the node is closed. The listener keeps running while the
     * cluster is unavailable.
     *
     * <p>The handler runs on the node's callback executor, and may block. If the handler returns normally, the message
     * is acknowledged. If the handler throws an exception, the message is rejected with the {@linkplain #withRetryDelay
     * retry delay}. The handler may also acknowledge or reject the message itself. Once the handler has called
     * {@code reject}, the listener never acknowledges that delivery. The listener extends the visibility timeout of the
     * messages that it holds, up to the {@linkplain #withMaxHandlingTime maximum handling time}.
     *
     * <p>An extension happens whenever a third of the visibility timeout has passed, and never shortens an extension by
     * the handler. If the callback executor has too few threads, received messages wait. A message that has waited for
     * the maximum handling time returns to the queue, and that delivery does not count.
     *
     * <p>The listener repeats a failed acknowledgement or rejection. A message can still be handled twice, for example
     * after an outage that outlasts the visibility timeout. The listener then logs a warning with the message's ID.
     *
     * @param concurrency the maximum number of messages that are handled at the same time, from 1 to 10,000
     * @param handler processes one message
     * @return the listener
     * @throws InvalidRequestException if the concurrency is out of range
     */
    Listener listen(int concurrency, Consumer<QueueMessage<T>> handler);

    /**
     * Counts the messages in this queue.
     *
     * @return the numbers of messages by state
     */
    Counts counts();

    /**
     * Lists the oldest dead letters without removing them. {@linkplain QueueMessage#acknowledge Acknowledging} a listed
     * message deletes that message.
     *
     * @param limit the maximum number of messages
     * @return the dead letters, oldest first
     * @throws InvalidRequestException if the limit is negative
     */
    List<QueueMessage<T>> deadLetters(int limit);

    /**
     * Makes the current dead letters available to consumers again, and resets their delivery counts. The messages are
     * moved in several steps, so some messages may have been moved if this method fails.
     *
     * @return the number of messages that were moved
     */
    long requeueDeadLetters();

    /**
     * Makes one dead letter available to consumers again, and resets its delivery count. The message keeps its ID and
     * its enqueue time.
     *
     * @param id the message's {@linkplain QueueMessage#id ID}
     * @return true if this call requeued the message, or false if the queue has no such dead letter
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default boolean requeueDeadLetter(long id) {
        throw new UnsupportedOperationException("requeueDeadLetter");
    }

    /**
     * Deletes the current dead letters. The messages are deleted in several steps, so some messages may have been
     * deleted if this method fails.
     *
     * @return the number of messages that were deleted
     */
    long purgeDeadLetters();

    /** Atomically deletes all messages, including the delayed messages, the messages in flight and the dead letters. */
    void clear();

    /**
     * Returns the key to declare in a {@linkplain KeyValueStore#transact(java.util.Collection,
     * java.util.function.Function) transaction} that enqueues messages. Concurrent transactions that declare this key
     * can share a commit. Do not write the key.
     *
     * @return the key
     */
    Bytes storeKey();
}
