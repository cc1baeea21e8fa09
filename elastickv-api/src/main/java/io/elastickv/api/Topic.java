package io.elastickv.api;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A named stream of messages, each of which is delivered to all current subscribers on all nodes. Obtain a topic from
 * {@link ElastickvNode#topic}. Implementations are thread-safe.
 *
 * <pre>{@code
 * Topic<String> news = node.topic("news", Codecs.utf8());
 * try (Watch.Registration registration = news.subscribe(System.out::println)) {
 *     news.publish("hello");
 * }
 * }</pre>
 *
 * <p>All subscribers receive the messages of a topic in the same order, and each message only once. This guarantee
 * survives leader changes and the splitting, merging and moving of shards. Messages of different topics have no defined
 * order.
 *
 * <p>A topic does not store messages for later subscribers, and publishers never wait for subscribers. A subscriber
 * that falls too far behind therefore misses messages. The subscriber is always notified of such a <em>gap</em>.
 *
 * <p>A topic is also the Redis channel of the same name, so Java code and Redis clients receive each other's messages.
 * Topics need cluster version 3.
 *
 * @param <T> the type of the messages
 */
public interface Topic<T> {
    /** The maximum size, in bytes, of an encoded message together with the name of its topic (1 MiB). */
    int MAX_MESSAGE_BYTES = 1 << 20;

    /**
     * Returns the name of this topic.
     *
     * @return the name
     */
    String name();

    /**
     * Publishes a message, and waits until the cluster has committed the message. The method does not wait for the
     * delivery. To publish a message only if a transaction commits, use {@link Transaction#publish}.
     *
     * @param message the message
     * @throws InvalidRequestException if the message exceeds {@link #MAX_MESSAGE_BYTES}
     * @throws NotAppliedException if the message was not published
     * @throws OutcomeUnknownException if the message may or may not have been published
     */
    void publish(T message);

    /**
     * Like {@link #publish}, but does not block. Messages that are in flight at the same time have no defined order.
     *
     * @param message the message
     * @return a future that completes when the cluster has committed the message
     */
    CompletableFuture<@Nullable Void> publishAsync(T message);

    /**
     * Subscribes a listener, and logs failures and gaps. In all other respects, this method is like
     * {@link #subscribe(Consumer, Consumer, Runnable)}.
     *
     * @param listener receives the messages
     * @return the registration, which ends the subscription when it is closed
     * @throws ElastickvException if the subscription cannot be registered within the request timeout
     */
    Watch.Registration subscribe(Consumer<? super T> listener);

    /**
     * Subscribes a listener, and blocks until the subscription is registered. The listener receives every message that
     * is published after this method returns, and no message that was published before this method was called.
     *
     * <p>The three callbacks run on the node's callback executor, one at a time. The subscription continues after
     * failures, gaps and outages. The subscription ends only when the registration or the node is closed.
     *
     * @param listener receives the messages
     * @param onError receives each exception of the listener, and a {@link CodecException} for each message that cannot
     *     be decoded. The failed message is not delivered again.
     * @param onGap runs at the position in the stream where the subscriber may have missed messages
     * @return the registration, which ends the subscription when it is closed
     * @throws ElastickvException if the subscription cannot be registered within the request timeout
     */
    Watch.Registration subscribe(Consumer<? super T> listener, Consumer<? super Throwable> onError, Runnable onGap);
}
