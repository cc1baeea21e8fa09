package io.elastickv.embedded.internal.storage.engine;

/**
 * The metadata of a stored entry, without the value itself.
 *
 * @param version the entry's version: the Raft log index of the last change to the value, plus the shard's version
 *     offset at that time. A shard raises its offset so that versions keep growing, for example when it takes over keys
 *     in a merge.
 * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the entry never expires
 * @param valueLength the length of the value in bytes
 */
public record EntryInfo(long version, long expiresAtMillis, int valueLength) {}
