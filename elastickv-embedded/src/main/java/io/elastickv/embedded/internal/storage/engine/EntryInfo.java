package io.elastickv.embedded.internal.storage.engine;

/**
 * The metadata of a stored entry, without the value itself.
 *
 * @param version the entry's version: the index of the log entry that last changed the value, plus the offset that the
 *     shard added to log indexes at that time
 * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the entry never expires
 * @param valueLength the length of the value in bytes
 */
public record EntryInfo(long version, long expiresAtMillis, int valueLength) {}
