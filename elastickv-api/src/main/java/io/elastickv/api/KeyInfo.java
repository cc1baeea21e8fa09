package io.elastickv.api;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The metadata of a key, as returned by {@link KeyValueStore#metadata}.
 *
 * @param version the key's {@linkplain VersionedValue#version() version}
 * @param valueLength the length of the value in bytes
 * @param expiresAt the time at which the key expires, or empty if the key does not expire
 * @param timeToLive the time until the key expires according to the clock of the shard's leader, or empty if the key
 *     does not expire
 */
public record KeyInfo(long version, int valueLength, Optional<Instant> expiresAt, Optional<Duration> timeToLive) {}
