package io.elastickv.embedded.internal.placement.plan;

import java.util.List;

/**
 * The nodes among which load is being spread at the moment. These are the nodes with a replica of a shard that has
 * recently been split, transferred or moved because of its load.
 *
 * <p>Spreading a hot spot takes several operations. Once it has begun, it continues among these nodes under easier
 * conditions than those under which it began, and optional work, such as evening out replica counts, keeps away from
 * these nodes.
 */
final class Relief {

    /** The time after an operation for which the spreading counts as going on. */
    private static final long LASTING_MILLIS = 10_000;

    private final NodeTable nodes;
    private final ShardTable shards;
    private final boolean[] involved;
    private long lastMillis = ShardStamps.NEVER;
    private long lastSplitMillis = ShardStamps.NEVER;

    Relief(List<CatalogView.Spreading> operations, long now, NodeTable nodes, ShardTable shards) {
        this.nodes = nodes;
        this.shards = shards;
        this.involved = new boolean[nodes.size];
        for (CatalogView.Spreading spreading : operations) {
            lastMillis = Math.max(lastMillis, spreading.endedMillis());
            if (spreading.operation() instanceof Operation.SplitShard) {
                lastSplitMillis = Math.max(lastSplitMillis, spreading.endedMillis());
            }
            if (!ShardStamps.hasPassed(spreading.endedMillis(), now, LASTING_MILLIS)) {
                include(spreading.operation());
            }
        }
    }

    /** Returns the last time at which load was being spread anywhere, or {@link ShardStamps#NEVER}. */
    long lastMillis() {
        return lastMillis;
    }

    /** Returns the last time at which the planner split any shard, or {@link ShardStamps#NEVER}. */
    long lastSplitMillis() {
        return lastSplitMillis;
    }

    /** Includes the nodes that take part in the operation. */
    void include(Operation operation) {
        int shard = operation instanceof Operation.OfShard of ? shards.indexOf(of.shard()) : -1;
        for (int i = 0; shard >= 0 && i < shards.replicaCount(shard); i++) {
            include(shards.node(shard, i));
        }
        if (operation instanceof Operation.MoveReplica move) {
            include(nodes.indexOf(move.from()));
            include(nodes.indexOf(move.to()));
        }
    }

    private void include(int node) {
        if (node != NodeTable.UNKNOWN) {
            involved[node] = true;
        }
    }

    boolean involves(int node) {
        return node != NodeTable.UNKNOWN && involved[node];
    }

    /** Returns whether a change to the shard that involves the node {@code to} would compete with the relief. */
    boolean isDisturbedBy(int shard, int to) {
        return involves(shards.leader[shard]) || involves(to);
    }
}
