package io.elastickv.embedded.internal.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.CatalogStateTest;
import io.elastickv.embedded.internal.placement.driver.FakeWorld.Fate;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the placement driver, which splits, merges and moves shards, under random events:
 *
 * <ul>
 *   <li>nodes join, drain, fail and return;
 *   <li>shards split, merge and move;
 *   <li>replies are lost;
 *   <li>a driver is killed, or keeps running after a new driver has taken over.
 * </ul>
 *
 * <p>Finally, all nodes return and the faults stop. The cluster must then settle in a healthy state that matches the
 * catalog (the stored cluster layout).
 *
 * <p>{@code -Dsim.seeds=N} sets the number of seeds, and {@code -Dsim.seed=N} runs a single seed.
 */
class DriverSimulationTest {

    private static final int SEEDS = 16;
    private static final long MAX_ERROR_MILLIS = 10 * 3_600_000L;

    @Test
    @Tag(SeedCount.TAG)
    void aClusterComesToRestWholeWhateverHappened() {
        Long one = Long.getLong("sim.seed");
        int count = one == null ? SeedCount.of("sim.seeds", SEEDS) : 1;
        Map<String, Integer> seen = new TreeMap<>();
        long first = one == null ? 1 : one;
        for (long seed = first; seed < first + count; seed++) {
            Run run = new Run(seed);
            try {
                run.run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
            run.rig.ended.forEach(past ->
                    seen.merge(past.operation().getClass().getSimpleName() + " " + past.outcome(), 1, Integer::sum));
        }
        System.out.println("seeds: " + count + ", operations: " + seen);
        assertThat(seen).isNotEmpty();
    }

    /** The simulation of one seed. */
    private static final class Run {

        final SplittableRandom random;
        final DriverRig rig;
        private final double faults;
        private final List<PlacementDriver> deposed = new ArrayList<>();
        private int nextNode;

        Run(long seed) {
            random = new SplittableRandom(seed);
            int nodes = 3 + random.nextInt(4);
            nextNode = nodes + 1;
            rig = new DriverRig(CatalogStateTest.layout(nodes, 2 + random.nextInt(6)), seed, DriverSettings.DEFAULT);
            rig.world.pieceSlots = 500 + random.nextInt(4000);
            faults = random.nextInt(3) == 0 ? 0 : random.nextDouble() * 0.15;
        }

        void run() {
            rig.round();
            rig.world.fates = this::fate;
            rig.store.fates = this::fate;
            int steps = 150 + random.nextInt(250);
            for (int i = 0; i < steps; i++) {
                if (random.nextInt(6) == 0) {
                    disturb();
                }
                if (random.nextInt(25) == 0) {
                    rig.killAt(random.nextInt(12));
                }
                if (random.nextInt(40) == 0) {
                    // The deposed placement driver does not know yet that a successor has taken over.
                    deposed.add(rig.driver);
                    rig.driver = rig.newDriver();
                }
                if (random.nextInt(40) == 0) {
                    // The successor runs on a machine whose clock is wrong or has been corrected.
                    rig.succeed(random.nextLong(-MAX_ERROR_MILLIS, MAX_ERROR_MILLIS));
                }
                rig.world.loads = random.nextBoolean() ? FakeWorld.cold(rig.state()) : rig.world.loads;
                rig.round();
                deposed.removeIf(driver -> !actsOn(driver));
            }
            heal();
        }

        private boolean actsOn(PlacementDriver driver) {
            try {
                driver.runIteration(() -> rig.clock(driver));
                return random.nextInt(8) > 0;
            } catch (CatalogException | DriverRig.Killed e) {
                return false;
            }
        }

        private Fate fate() {
            if (random.nextDouble() >= faults) {
                return Fate.DONE;
            }
            return List.of(Fate.values()).get(1 + random.nextInt(3));
        }

        private void disturb() {
            CatalogState state = rig.state();
            List<String> nodes = List.copyOf(state.nodes().keySet());
            List<CatalogShard> shards = List.copyOf(state.shards().values());
            String node = nodes.get(random.nextInt(nodes.size()));
            CatalogShard shard = shards.get(random.nextInt(shards.size()));
            switch (random.nextInt(12)) {
                case 0 -> {
                    if (nodes.size() < 9) {
                        String name = "n" + nextNode++;
                        rig.world.addNode(name);
                        rig.request(new PlacementRequest.Join(
                                name, "h-" + name, 1, "d-" + name, "", ClusterVersion.CURRENT, false));
                    }
                }
                case 1 -> rig.request(new PlacementRequest.Drain(node));
                case 2 -> rig.request(new PlacementRequest.Stay(node));
                case 3 -> {
                    // Never kills so many nodes that a group would permanently lose its majority.
                    if (rig.world.up.values().stream().allMatch(up -> up)) {
                        rig.world.kill(node);
                    }
                }
                case 4 ->
                    rig.world.up.keySet().stream()
                            .filter(name -> !rig.world.isUp(name))
                            .toList()
                            .forEach(rig.world::revive);
                case 5 -> window(shard, node);
                case 6 ->
                    rig.request(new PlacementRequest.Split(
                            shard.id(),
                            shard.slots().first() + random.nextInt(shard.slots().size())));
                case 7, 8 -> rig.request(new PlacementRequest.Merge(shard.id()));
                case 9 ->
                    rig.request(new PlacementRequest.Move(shard.id(), node, nodes.get(random.nextInt(nodes.size()))));
                case 10 -> rig.request(new PlacementRequest.Transfer(shard.id(), node));
                default ->
                    state.running().keySet().stream()
                            .findFirst()
                            .ifPresent(id -> rig.request(new PlacementRequest.Abandon(id)));
            }
            if (random.nextInt(60) == 0) {
                rig.request(new PlacementRequest.SetReplicationFactor(1 + random.nextInt(5)));
            }
        }

        private void window(CatalogShard shard, String node) {
            if (shard.slots().size() < 3 || rig.state().busyGroups().contains(shard.id())) {
                return;
            }
            int first = shard.slots().first() + random.nextInt(shard.slots().size() - 1);
            int last = first + random.nextInt(shard.slots().last() - first);
            if (last - first + 1 < shard.slots().size()) {
                DriverScenario.begin(
                        rig,
                        new Operation.SplitShard(shard.id(), shard.epoch(), List.of(new SlotRange(first, last)), node));
            }
        }

        private void heal() {
            rig.killAt(-1);
            rig.world.fates = () -> Fate.DONE;
            rig.store.fates = rig.world.fates;
            rig.world.loads = FakeWorld.cold(rig.state());
            for (String node : List.copyOf(rig.world.up.keySet())) {
                if (rig.state().nodes().containsKey(node)) {
                    rig.world.revive(node);
                } else {
                    // The node has been removed from the cluster, so any data that it still holds is ignored.
                    rig.world.forget(node);
                }
            }
            for (CatalogNode node : List.copyOf(rig.state().nodes().values())) {
                if (node.lifecycle() == NodeState.Lifecycle.DRAINING) {
                    rig.request(new PlacementRequest.Stay(node.name()));
                }
            }
            rig.settle(4000, 80);
            rig.check();
        }
    }
}
