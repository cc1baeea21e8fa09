package io.elastickv.embedded.internal.placement.plan;

import java.util.List;

/**
 * A consistent snapshot of the catalog, as input for the planner. The order of the lists does not affect the plan.
 *
 * @param nodes the nodes that store data
 * @param running the operations in progress
 */
public record CatalogView(
        List<NodeState> nodes, List<ShardState> shards, List<RunningOperation> running, PlanSettings settings) {

    public CatalogView {
        nodes = List.copyOf(nodes);
        shards = List.copyOf(shards);
        running = List.copyOf(running);
    }
}
