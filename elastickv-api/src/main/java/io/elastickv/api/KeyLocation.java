package io.elastickv.api;

import java.util.Optional;

/**
 * The location of a key in the cluster, as returned by {@link ClusterView#explain}.
 *
 * @param slot the key's slot
 * @param shard the ID of the shard that owns the slot
 * @param leader the name of the node that leads the shard, or empty if no leader is known
 * @param epoch the shard's {@linkplain ShardInfo#epoch() epoch}
 */
public record KeyLocation(int slot, int shard, Optional<String> leader, long epoch) {}
