package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.command.field.StoredValue;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a stored entry, without the value itself.
 *
 * @param version a number that grows with each change to the entry's value. The number is the Raft log index of the
 *     last change plus a per-shard offset. A shard raises its offset when the index alone would be too low, for example
 *     after a merge brings in keys with higher versions.
 * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the entry never expires
 * @param valueLength the length of the value in bytes
 */
public record EntryInfo(long version, long expiresAtMillis, int valueLength) {

    /** Returns the metadata of an entry, or null if {@code entry} is null. */
    public static @Nullable EntryInfo of(@Nullable StoredValue entry) {
        return entry == null ? null : new EntryInfo(entry.version(), entry.expiresAtMillis(), entry.value().length);
    }
}
