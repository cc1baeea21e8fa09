package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.api.Bytes;

/**
 * A key under hot-key relief. The key's reads are spread over the replicas of its shard, and its writes are limited by
 * a token bucket.
 *
 * @param slot the key's slot
 */
public record RelievedKey(int slot, Bytes key) {}
