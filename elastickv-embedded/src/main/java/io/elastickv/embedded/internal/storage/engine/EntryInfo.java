package io.elastickv.embedded.internal.storage.engine;

/**
 * The metadata of a stored entry, without the value itself.
 *
 * @param version the entry's version, assigned when the value last changed. The version is the Raft log index of that
 *     change plus the shard's version offset at that time.
 * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the entry never expires
 * @param valueLength the length of the value in bytes
 */
public record EntryInfo(long version, long expiresAtMillis, int valueLength) {}
