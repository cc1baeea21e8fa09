package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * An event of a {@link Watch}. Check the kind before using the key or the value, because every subscriber can receive
 * every kind of event.
 *
 * <pre>{@code
 * if (change.kind() == Change.Kind.PUT) {
 *     System.out.println(change.key() + " = " + change.value());
 * }
 * }</pre>
 *
 * @param <K> the type of the key
 * @param <V> the type of the value
 * @param kind the kind of event
 * @param key the changed key, or null for {@code RESET} and {@code SYNCED}
 * @param value the new value in a {@code PUT} event, and normally null in all other events. If the watch
 *     {@linkplain Watch#withPreviousValues() reports previous values}, {@code DELETE} and {@code EXPIRE} events have a
 *     value too.
 * @param version the version of the change. For one key, the version never decreases from one change to the next. In
 *     {@code RESET} and {@code SYNCED} events, the version is 0.
 * @param cursor the position after this event; pass it to {@link Watch#from} to resume with the next event
 */
public record Change<K, V>(
        Kind kind, @Nullable K key, @Nullable V value, long version, WatchCursor cursor) {
    /** The kinds of events. */
    public enum Kind {
        /** The key was written. Changing only the expiry of a key causes no event. */
        PUT,
        /** The key was deleted. */
        DELETE,
        /** The key expired and was removed. */
        EXPIRE,
        /**
         * The subscriber may have missed changes, and must discard the state that it built from earlier events. The
         * watch next delivers the current value of each watched key as a {@code PUT} event. New changes may arrive
         * between these events. Finally, a {@code SYNCED} event signals that all current values have been delivered.
         */
        RESET,
        /**
         * Marks the end of the resynchronization that a {@code RESET} event started. The watch has now delivered the
         * current values of all watched keys.
         */
        SYNCED
    }
}
