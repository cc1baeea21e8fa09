package io.elastickv.api;

import java.util.Map;

/**
 * The result of {@link KeyValueStore#getAll}.
 *
 * @param values an unmodifiable map of the keys that exist and their values, in the order in which the keys were
 *     requested
 * @param atomic whether all keys were read atomically, which is the case if they are all in the same slot
 */
public record MultiGetResult(Map<Bytes, VersionedValue> values, boolean atomic) {}
