package io.elastickv.api;

import java.time.Instant;
import java.util.Optional;

/**
 * A value of a {@link DistributedMap} together with its version and expiry. This type is the decoded counterpart of
 * {@link VersionedValue}.
 *
 * @param <V> the type of the value
 * @param value the decoded value
 * @param version a number that increases with every write of the entry's value
 * @param expiresAt the time at which the entry expires, or empty if the entry does not expire
 */
public record Versioned<V>(V value, long version, Optional<Instant> expiresAt) {}
