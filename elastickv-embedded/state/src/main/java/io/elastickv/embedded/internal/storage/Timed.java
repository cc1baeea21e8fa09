package io.elastickv.embedded.internal.storage;

import org.jspecify.annotations.Nullable;

/**
 * The result of a read, together with the shard's log time as of that read. The log time is the largest timestamp of
 * all applied commands.
 *
 * @param value the result, which may have expired; null if the read found nothing
 */
public record Timed<T>(@Nullable T value, long logTimeMillis) {

    /** Returns whether an expiry time has been reached at {@code timeMillis}. An expiry time of 0 means never. */
    public static boolean isExpired(long expiresAtMillis, long timeMillis) {
        return expiresAtMillis != 0 && expiresAtMillis <= timeMillis;
    }
}
