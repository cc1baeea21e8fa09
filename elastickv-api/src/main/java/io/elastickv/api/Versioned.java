package io.elastickv.api;

import java.time.Instant;
import java.util.Optional;

/**
 * A value of a {@link DistributedMap}, as {@link VersionedValue} is one of the store.
 *
 * @param value the value
 * @param version grows with every change of the key
 * @param expiresAt when the key expires, if it does
 */
public record Versioned<V>(V value, long version, Optional<Instant> expiresAt) {}
