package io.elastickv.embedded.internal.placement.plan.model;

import java.util.Map;
import java.util.Set;

/**
 * The planner's input about memory.
 *
 * @param nodes the nodes that report their memory, by name; a missing node is assumed to have room
 * @param footprints the maximum amount of data that a new replica holds while it catches up, by shard
 */
public record MemoryView(Map<String, Node> nodes, Map<Integer, DataSize> footprints) {

    /** The view in which no node has reported. */
    public static final MemoryView UNKNOWN = new MemoryView(Map.of(), Map.of());

    /**
     * The memory of one node.
     *
     * @param room the node's free memory
     * @param counted the shards whose replicas on this node are already fully accounted for in the free memory,
     *     {@code room}
     */
    public record Node(MemoryRoom room, Set<Integer> counted) {

        public Node {
            counted = Set.copyOf(counted);
        }
    }

    public MemoryView {
        nodes = Map.copyOf(nodes);
        footprints = Map.copyOf(footprints);
    }
}
