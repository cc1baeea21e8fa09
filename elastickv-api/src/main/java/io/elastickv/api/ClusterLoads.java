package io.elastickv.api;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The load of all nodes and shards at approximately the same time, as returned by {@link ClusterView#loads}.
 *
 * @param asOf the time at which the figures were collected, according to the clock of the collecting node
 * @param nodes the load of each data node, ordered by name; nodes that have stopped reporting are omitted
 * @param shards the load of each shard, ordered by first slot; a shard for which no figures are known has zero load
 */
public record ClusterLoads(Instant asOf, List<NodeLoadInfo> nodes, List<ShardLoadInfo> shards) {

    /**
     * Creates an instance with unmodifiable copies of the lists.
     *
     * @param asOf the time at which the figures were collected, according to the clock of the collecting node
     * @param nodes the load of each data node, ordered by name; nodes that have stopped reporting are omitted
     * @param shards the load of each shard, ordered by first slot; a shard for which no figures are known has zero load
     */
    public ClusterLoads {
        Objects.requireNonNull(asOf);
        nodes = List.copyOf(nodes);
        shards = List.copyOf(shards);
    }

    /**
     * Returns the load of one shard.
     *
     * @param id the ID of the shard
     * @return the load, or an empty optional if there is no such shard
     */
    public Optional<ShardLoadInfo> shard(int id) {
        return shards.stream().filter(shard -> shard.shard() == id).findFirst();
    }

    /**
     * Returns the load of one node.
     *
     * @param name the name of the node
     * @return the load, or an empty optional if the node is unknown or has stopped reporting
     */
    public Optional<NodeLoadInfo> node(String name) {
        return nodes.stream().filter(node -> node.node().equals(name)).findFirst();
    }
}
