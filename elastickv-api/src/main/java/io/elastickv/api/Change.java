package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * One event of a {@link Watch}.
 *
 * @param kind what has happened
 * @param key null for {@code RESET} and {@code SYNCED}
 * @param value the new one for {@code PUT}, otherwise null
 * @param version of the change; never less than that of the key's change before. 0 without a key
 * @param cursor from where a watch goes on with the next event
 */
public record Change<K, V>(
        Kind kind, @Nullable K key, @Nullable V value, long version, WatchCursor cursor) {
    /** What has happened. */
    public enum Kind {
        /** The key was written. A change of its expiry alone is none. */
        PUT,
        /** The key was deleted. */
        DELETE,
        /** The key has expired. */
        EXPIRE,
        /**
         * Changes are missing: forget all. The present state follows as {@code PUT}s, mixed with the changes that
         * happen meanwhile, then {@code SYNCED}.
         */
        RESET,
        /** The state after a {@code RESET} is complete. */
        SYNCED
    }
}
