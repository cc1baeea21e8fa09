package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.driver.PlacementRequest;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Sends random administrative requests, such as splits, merges and moves, to the placement driver. */
final class AdminRequests {

    private static final int MANY_SHARDS = 5;

    private final Simulation simulation;
    private final SplittableRandom random;

    AdminRequests(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
    }

    void begin() {
        simulation.time.after(1 + random.nextLong(2 * simulation.scenario.adminRequestNanos), () -> {
            if (!simulation.healed) {
                DriverProbe placement = randomDriver();
                if (placement != null && !simulation.catalog().shards().isEmpty()) {
                    placement.ask(next(simulation.catalog()));
                }
                begin();
            }
        });
    }

    /** Moves a replica. If the target already has one, may remove the replica instead, and the planner restores it. */
    void move(int shard, Node from, Node to) {
        DriverProbe placement = randomDriver();
        if (placement == null) {
            return;
        }
        if (to.replica(shard) == null) {
            placement.ask(new PlacementRequest.Move(shard, from.name, to.name));
        } else if (simulation.scenario.replicas >= 3 && !simulation.scenario.losesData()) {
            // Two voters would not survive a loss that happens while the request is in flight.
            placement.ask(new PlacementRequest.Remove(shard, from.name));
        }
    }

    private @Nullable DriverProbe randomDriver() {
        List<DriverProbe> drivers = new ArrayList<>();
        for (Node node : simulation.nodes) {
            SimProcess process = node.process();
            RealNode host = process == null ? null : process.real;
            if (host != null && host.driver.drives()) {
                drivers.add(host.driver);
            }
        }
        return drivers.isEmpty() ? null : drivers.get(random.nextInt(drivers.size()));
    }

    private PlacementRequest next(CatalogState state) {
        List<CatalogShard> shards = List.copyOf(state.shards().values());
        List<String> nodes = List.copyOf(state.nodes().keySet());
        CatalogShard shard = shards.get(random.nextInt(shards.size()));
        String node = nodes.get(random.nextInt(nodes.size()));
        // Among disposable nodes, only the platform decides which nodes leave.
        return switch (random.nextInt(simulation.scenario.isDisposable() ? 11 : 14)) {
            case 0, 1, 2, 3 ->
                shards.size() < MANY_SHARDS
                        ? new PlacementRequest.Split(shard.id(), slotOf(shard))
                        : new PlacementRequest.Merge(shard.id());
            case 4, 5, 6, 7 -> new PlacementRequest.Merge(shard.id());
            case 8, 9 -> new PlacementRequest.Move(shard.id(), node, nodes.get(random.nextInt(nodes.size())));
            case 10 -> new PlacementRequest.Transfer(shard.id(), node);
            case 11 -> new PlacementRequest.Drain(node);
            case 12 -> new PlacementRequest.Stay(node);
            default ->
                state.running().isEmpty()
                        ? new PlacementRequest.Stay(node)
                        : new PlacementRequest.Abandon(state.running().lastKey());
        };
    }

    /**
     * Returns a slot at which to split the shard. The slot usually holds one of the test's keys, so that the split puts
     * keys on both sides.
     */
    private int slotOf(CatalogShard shard) {
        List<Keys.Key> inside = Keys.EVERYWHERE.stream()
                .filter(key -> shard.slots().contains(key.slot())
                        && key.slot() > shard.slots().first())
                .toList();
        return inside.isEmpty() || random.nextInt(6) == 0
                ? shard.slots().first() + random.nextInt(shard.slots().size())
                : inside.get(random.nextInt(inside.size())).slot();
    }

    /** Returns whether automatic placement has been switched off, so that no new move starts. */
    boolean areOver() {
        return simulation.catalog().settings().automation() == AutomationSwitches.OFF;
    }

    /**
     * Cancels unfinished drains, and switches automatic placement off once the cluster has settled. The simulation
     * calls this method repeatedly after the last fault.
     */
    void end() {
        DriverProbe placement = randomDriver();
        if (placement != null) {
            boolean allStay = simulation.catalog().nodes().values().stream()
                    .noneMatch(node -> node.lifecycle() == NodeState.Lifecycle.DRAINING);
            if (allStay && simulation.unmetCondition() == null) {
                // The planner could continue to rebalance indefinitely, so stop it.
                placement.ask(new PlacementRequest.SetAutomation(AutomationSwitches.OFF));
            }
            for (CatalogNode node : simulation.catalog().nodes().values()) {
                if (node.lifecycle() == NodeState.Lifecycle.DRAINING && !simulation.scenario.isDisposable()) {
                    placement.ask(new PlacementRequest.Stay(node.name()));
                }
            }
        }
    }
}
