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
 * @param value the new value for {@code PUT}, or null for all other kinds; a watch
 *     {@linkplain Watch#withPreviousValues() with previous values} also has a value for {@code DELETE} and
 *     {@code EXPIRE}
 * @param version the version of the change, which is never less than the version of the key's previous change; 0 for
 *     {@code RESET} and {@code SYNCED}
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
         * Changes may have been missed, so the subscriber must discard the state that it built from earlier events. The
         * current values of the watched keys follow as {@code PUT} events, mixed with the changes that happen in the
         * meantime. A {@code SYNCED} event then signals that all current values have been delivered.
         */
        RESET,
        /** All current values of the watched keys, which are sent after a {@code RESET}, have been delivered. */
        SYNCED
    }
}
