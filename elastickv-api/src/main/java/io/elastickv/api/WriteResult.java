package io.elastickv.api;

import java.util.Optional;

/**
 * The result of a conditional write or delete. If the operation was part of a batch, see {@link BatchResult} for the
 * meaning of this record's components.
 *
 * @param applied whether the condition held and the operation took effect
 * @param version the version of the key after the operation, or 0 if the key does not exist
 * @param previous the value before the operation; empty if the key did not exist or the previous value was not
 *     requested
 */
public record WriteResult(boolean applied, long version, Optional<VersionedValue> previous) {}
