package io.elastickv.api;

import java.util.concurrent.Flow;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A stream of the changes to a key, to the keys with a prefix, or to a map.
 *
 * <pre>{@code
 * Watch.Registration registration = prices.watch().continueOnError().listen(change -> {
 *     switch (change.kind()) {
 *         case PUT -> mirror.put(change.key(), change.value());
 *         case DELETE, EXPIRE -> mirror.remove(change.key());
 *         case RESET -> mirror.clear();
 *         case SYNCED -> System.out.println("The mirror is complete.");
 *     }
 * });
 * }</pre>
 *
 * <p>A watch delivers the changes to each key in order and exactly once. This guarantee survives leader changes and the
 * splitting, merging and moving of shards. Changes to different keys have no defined order.
 *
 * <p>The cluster keeps only a limited history of changes. If a subscriber needs changes that are no longer in the
 * history, the subscriber receives {@link Change.Kind#RESET} followed by the current values. Changes are therefore
 * never skipped silently.
 *
 * <p>By default, a subscriber receives the changes that happen after it subscribes. {@code listen} and
 * {@code subscribe} block until the watch is registered in the cluster, and every later write is delivered. To choose a
 * different starting point, use {@link #from} or {@link #withState}.
 *
 * <p>Subscribing also succeeds while the cluster is unavailable, for example before the cluster has formed. The first
 * call of {@code listen} or {@code subscribe} blocks until the request timeout expires, and then returns normally.
 * Later calls during the same outage return immediately.
 *
 * <p>A subscriber that subscribed during an outage starts as soon as the cluster is available. The subscriber first
 * receives the current values of the watched keys, as with {@link #withState}.
 *
 * <p>A subscriber is called on the node's callback executor, with one event at a time. A slow subscriber never delays
 * writers.
 *
 * <p>A subscription survives outages of any length, and fails only in these cases:
 *
 * <ul>
 *   <li>The node is closed or fails.
 *   <li>A key or value cannot be decoded. To skip such changes instead, use {@link #skipUnreadable}.
 *   <li>The subscriber throws an exception. To continue instead, use {@link #continueOnError()}.
 * </ul>
 *
 * <p>A watch is immutable and thread-safe, and can have any number of subscribers.
 *
 * <p>A watch normally fetches a change as soon as the change is applied. Because a query costs as much as several
 * writes, a busy watch pauses between its queries. Every change after the first in a response counts as extra, and
 * seven extra changes from one shard within 10 ms make the watch busy. The pause lasts about 1 ms per extra change, and
 * at most 25 ms. A watch that is catching up does not pause, and an application that awaits each event before its next
 * write is never delayed.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface Watch<K, V> extends Flow.Publisher<Change<K, V>> {
    /** The subscription of a listener. */
    interface Registration extends AutoCloseable {
        /**
         * Ends the subscription. A delivery that is in progress may finish, but no further delivery starts. Calling
         * this method again has no effect.
         */
        @Override
        void close();
    }

    /**
     * Returns a watch whose subscribers start with the first change after the cursor. If the cursor is too old, or
     * comes from another cluster (for example after a restore), subscribers start with {@link Change.Kind#RESET}.
     *
     * @param cursor a cursor from {@link Change#cursor()}, {@link #now()} or {@link WatchCursor#of}
     * @return the new watch
     * @throws IllegalArgumentException if the cursor is damaged or belongs to a different watch
     */
    Watch<K, V> from(WatchCursor cursor);

    /**
     * Returns a watch whose subscribers start with the current state. They receive {@link Change.Kind#RESET}, a
     * {@link Change.Kind#PUT} for each entry, and {@link Change.Kind#SYNCED}. Subscribing to the new watch never
     * blocks.
     *
     * @return the new watch
     */
    Watch<K, V> withState();

    /**
     * Returns a watch that also reports the value that a key had before each change. The {@link Change#value() value}
     * of each {@code PUT}, {@code DELETE} and {@code EXPIRE} event is a {@link ValueChange}, and is never null.
     *
     * <pre>{@code
     * prices.watch().withPreviousValues().listen(change -> {
     *     if (change.kind() == Change.Kind.DELETE) {
     *         System.out.println(change.key() + " cost " + change.value().previous());
     *     }
     * });
     * }</pre>
     *
     * <p>The returned watch keeps the options of this watch, but has a separate history of changes and separate
     * cursors. To resume from a cursor, call {@code withPreviousValues} first and {@link #from} afterwards. The cursor
     * must come from a watch that also reports previous values.
     *
     * <p>Older releases cannot report previous values. During a rolling upgrade from such a release, the returned watch
     * behaves as if the cluster were unavailable.
     *
     * <p>A write over an expired value causes an {@code EXPIRE} event with that value, and then a {@code PUT} event
     * without a previous value. {@link #skipUnreadable} skips an event if either value is unreadable, so a subscriber
     * also misses the write that replaces an unreadable value.
     *
     * @return the new watch
     * @throws IllegalStateException if this watch starts at a cursor, or already reports previous values
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default Watch<K, ValueChange<V>> withPreviousValues() {
        throw new UnsupportedOperationException("withPreviousValues");
    }

    /**
     * Returns a watch that skips each change whose key or value cannot be decoded. By default, such a change ends the
     * subscription.
     *
     * @param handler receives the exception for each skipped change; if the handler throws, the subscription ends
     * @return the new watch
     */
    Watch<K, V> skipUnreadable(Consumer<? super CodecException> handler);

    /**
     * Returns a watch that logs each exception of a listener and continues with the next event. The log message names
     * the watch and the key. In all other respects, this method is like {@link #continueOnError(BiConsumer)}.
     *
     * @return the new watch
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default Watch<K, V> continueOnError() {
        throw new UnsupportedOperationException("continueOnError");
    }

    /**
     * Returns a watch that keeps running when a listener throws an exception. The watch passes the exception to the
     * handler and continues with the next event. The failed event is not delivered again. Without this option, an
     * exception ends the subscription. If the listener throws an {@link Error}, the handler receives an
     * {@link java.util.concurrent.ExecutionException} whose cause is the error.
     *
     * <p>The option applies to {@code listen} only, because a {@link Flow.Subscriber} is not allowed to throw.
     *
     * @param handler receives the event and the exception, on the listener's thread; if the handler throws, the
     *     subscription ends
     * @return the new watch
     * @throws UnsupportedOperationException if the implementation does not override this method
     */
    default Watch<K, V> continueOnError(BiConsumer<? super Change<K, V>, ? super Exception> handler) {
        throw new UnsupportedOperationException("continueOnError");
    }

    /**
     * Returns a cursor that points just after the latest change. Also registers the watch in the cluster, so that the
     * cluster records all later changes to the watched keys. Blocks until the registration is complete.
     *
     * @return a cursor for {@link #from}
     * @throws ElastickvException if the watch cannot be registered within the request timeout
     */
    WatchCursor now();

    /**
     * Subscribes a listener. If the subscription fails while the node is running, the failure is logged.
     *
     * @param listener receives the events
     * @return the registration, which ends the subscription when it is closed
     * @throws ElastickvException if the node has stopped or the thread is interrupted while this method waits for the
     *     cluster to register the watch
     */
    Registration listen(Consumer<? super Change<K, V>> listener);

    /**
     * Subscribes a listener and a handler for the failure of the subscription. An exception from the listener ends the
     * subscription, unless {@link #continueOnError()} is used.
     *
     * @param listener receives the events
     * @param onError receives the failure that ended the subscription; it is not called when the registration is closed
     * @return the registration, which ends the subscription when it is closed
     * @throws ElastickvException if the watch could not be registered in the cluster because the node has stopped or
     *     the calling thread was interrupted. Only a call that waits for the registration throws this exception.
     */
    Registration listen(Consumer<? super Change<K, V>> listener, Consumer<? super Throwable> onError);
}
