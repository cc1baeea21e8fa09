package io.elastickv.api;

import java.time.Instant;
import java.util.Optional;

/**
 * A stored value together with its version and expiry.
 *
 * <p>The version increases with every write of the key's value, even if the key is deleted and created again. Changing
 * only the expiry does not change the version. Pass the version to {@link KeyValueStore#compareAndSet(Bytes, long,
 * Bytes)} to update the key only if the value has not been written since.
 *
 * @param value the value
 * @param version a number that identifies the last write of the value and increases with every such write
 * @param expiresAt the time at which the key expires, or empty if the key does not expire
 */
public record VersionedValue(Bytes value, long version, Optional<Instant> expiresAt) {}
