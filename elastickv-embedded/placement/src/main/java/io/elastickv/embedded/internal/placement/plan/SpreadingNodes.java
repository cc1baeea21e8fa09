package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.CatalogView;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.List;

/**
 * The set of nodes that are currently involved in spreading load. A node is involved if it has a replica of a shard on
 * which a load-spreading operation ran recently. Such an operation is a split, a leadership transfer or a replica move.
 *
 * <p>Spreading the load of a hot spot takes several operations. Until the last operation has finished, the planner
 * treats the involved nodes differently in two ways:
 *
 * <ul>
 *   <li>A smaller imbalance than usual is enough to move more load between these nodes.
 *   <li>Optional work, such as evening out replica counts, avoids these nodes.
 * </ul>
 */
final class SpreadingNodes {

    /**
     * How long after the end of a load-spreading operation its nodes still count as being involved in spreading load.
     */
    private static final long LASTING_MILLIS = 10_000;

    private final NodeTable nodes;
    private final ShardTable shards;
    private final boolean[] involved;
    private long lastMillis = ShardStamps.NEVER;
    private long lastSplitMillis = ShardStamps.NEVER;

    SpreadingNodes(List<CatalogView.Spreading> operations, long now, NodeTable nodes, ShardTable shards) {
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

    /** Includes a node that is about to receive load. */
    void include(int node) {
        if (node != NodeTable.UNKNOWN) {
            involved[node] = true;
        }
    }

    boolean involves(int node) {
        return node != NodeTable.UNKNOWN && involved[node];
    }

    /**
     * Returns whether a move would interfere with the planner's ongoing work to spread the load of a hot spot. The move
     * would give the shard's leadership or one of its replicas to the node {@code to}. The result is true if the node
     * {@code to} or the shard's leader takes part in spreading the load.
     */
    boolean isDisturbedBy(int shard, int to) {
        return involves(shards.leader[shard]) || involves(to);
    }
}
