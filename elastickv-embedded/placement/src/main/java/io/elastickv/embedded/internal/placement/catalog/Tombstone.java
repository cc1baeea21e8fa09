package io.elastickv.embedded.internal.placement.catalog;

import java.util.List;

/**
 * Records that a shard has ceased to exist because all its slots were merged into another shard. A node that still has
 * a replica of the shard may delete that replica.
 *
 * @param shard the shard's id, which is never reused
 * @param nodes the nodes that may still have a replica of the shard
 */
public record Tombstone(int shard, List<String> nodes) {

    public Tombstone {
        nodes = List.copyOf(nodes);
    }
}
