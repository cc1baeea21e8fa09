package io.elastickv.embedded.internal.storage;

import org.jspecify.annotations.Nullable;

/**
 * The result of a read, together with the log time at which the shard was in that state. The log time is the largest
 * timestamp of all applied commands.
 *
 * @param value the result, even if it has expired, or null if there is none
 */
public record Timed<T>(@Nullable T value, long logTimeMillis) {

    /** Returns whether an expiry time has been reached at {@code timeMillis}. An expiry time of 0 means never. */
    public static boolean isExpired(long expiresAtMillis, long timeMillis) {
        return expiresAtMillis != 0 && expiresAtMillis <= timeMillis;
    }
}
