package io.elastickv.embedded.internal.placement.plan;

import java.util.Map;

/**
 * The loads of all shards, and what they leave of the nodes' capacity.
 *
 * @param byShard by the shard's number; a shard that is missing has no load
 * @param useByNode by the node's name, which part of its capacity is in use, from 0 to 1, or NaN if it does not say so;
 *     a node that is missing was not heard of late, unless all are
 * @param memory the free memory of the nodes and the footprints of the shards
 */
public record Loads(Map<Integer, ShardLoad> byShard, Map<String, Double> useByNode, MemoryView memory) {

    /** Nothing has any load. */
    public static final Loads NONE = new Loads(Map.of());

    public Loads {
        byShard = Map.copyOf(byShard);
        useByNode = Map.copyOf(useByNode);
    }

    /** Creates the loads of nodes that do not report their memory. */
    public Loads(Map<Integer, ShardLoad> byShard, Map<String, Double> useByNode) {
        this(byShard, useByNode, MemoryView.UNKNOWN);
    }

    /** Of nodes that do not say how much of their capacity is in use. */
    public Loads(Map<Integer, ShardLoad> byShard) {
        this(byShard, Map.of());
    }

    /** Returns these loads with the given view of memory. */
    public Loads with(MemoryView view) {
        return new Loads(byShard, useByNode, view);
    }

    /** The load of a shard. */
    public ShardLoad of(int shard) {
        return byShard.getOrDefault(shard, ShardLoad.NONE);
    }

    /** Whether a node has said anything of late. */
    boolean isHeard(String node) {
        return useByNode.isEmpty() || useByNode.containsKey(node);
    }

    /** Which part of a node's capacity is in use, from 0 to 1; NaN if that is unknown. */
    public double useOf(String node) {
        return useByNode.getOrDefault(node, Double.NaN);
    }
}
