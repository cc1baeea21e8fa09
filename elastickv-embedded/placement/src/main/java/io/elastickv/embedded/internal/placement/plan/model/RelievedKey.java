package io.elastickv.embedded.internal.placement.plan.model;

import io.elastickv.api.Bytes;

/**
 * A hot key that gets special handling. Reads of the key are spread over the replicas of its shard, and writes to the
 * key are rate-limited by a token bucket.
 *
 * @param slot the key's slot
 */
public record RelievedKey(int slot, Bytes key) {}
