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
 * <p>The changes to each key are delivered in order and exactly once, even when leaders change or shards split, merge
 * or move. Changes to different keys have no defined order. The cluster keeps a limited history of changes. A
 * subscriber that needs changes that are no longer in the history receives {@link Change.Kind#RESET} and the current
 * state, so changes are never skipped silently.
 *
 * <p>Unless {@link #from} or {@link #withState} is used, a subscriber starts at the time of its subscription.
 * {@code listen} and {@code subscribe} then block until the watch is registered in the cluster, and every later write
 * is delivered.
 *
 * <p>If the cluster is unavailable, for example because it has not formed yet, {@code listen} and {@code subscribe}
 * block until the request timeout expires and then return without an exception. Later calls during the same outage
 * return immediately. As soon as the cluster is available, each of these subscribers first receives the current values
 * of the watched keys, as with {@link #withState}.
 *
 * <p>A subscriber is called on the node's callback executor, with one event at a time. A slow subscriber never delays
 * writers. A subscription survives outages of any length. It fails only if the node is closed or fails, if a key or
 * value cannot be decoded (see {@link #skipUnreadable}), or if the subscriber throws (see {@link #continueOnError()}).
 *
 * <p>A watch is immutable and thread-safe, and can have any number of subscribers.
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
     * <p>The new watch keeps the options of this watch, but has its own history and its own cursors. Call {@link #from}
     * after this method, with a cursor of a watch that reports previous values. During a rolling upgrade from a release
     * without this method, the new watch behaves as if the cluster were unavailable.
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
     * Returns a watch that reports each exception of a listener and continues with the next event. The failed event is
     * not delivered again. By default, an exception ends the subscription. An {@link Error} always ends it.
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
     * @throws ElastickvException if the call has to register the watch, and the node has stopped or the calling thread
     *     is interrupted
     */
    Registration listen(Consumer<? super Change<K, V>> listener);

    /**
     * Subscribes a listener and a handler for the failure of the subscription. An exception from the listener ends the
     * subscription, unless {@link #continueOnError()} is used.
     *
     * @param listener receives the events
     * @param onError receives the failure that ended the subscription; it is not called when the registration is closed
     * @return the registration, which ends the subscription when it is closed
     * @throws ElastickvException if the call has to register the watch, and the node has stopped or the calling thread
     *     is interrupted
     */
    Registration listen(Consumer<? super Change<K, V>> listener, Consumer<? super Throwable> onError);
}
