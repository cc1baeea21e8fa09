package io.elastickv.embedded.internal.placement.plan;

import static io.elastickv.embedded.internal.placement.plan.PlannerSimulationTest.hottest;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how quickly, and with how many operations, the planner spreads the load of saturated nodes. */
final class SpreadingTest {

    private static final int SLOTS = 2048;
    private static final int SHARDS = 8;
    private static final int SLOTS_PER_SHARD = SLOTS / SHARDS;
    private static final double OPS = 20_000;
    private static final long MIB = 1 << 20;

    /** Creates a cluster whose nodes could just carry {@link #OPS} if the load were even. */
    private static SimulatedCluster cluster(long seed, int nodes, long shardBytes) {
        PlanSettings.Merging merging = PlanSettings.DEFAULT.merging();
        SimulatedCluster cluster = new SimulatedCluster(
                seed,
                SLOTS,
                PlanSettings.DEFAULT.with(new PlanSettings.Merging(
                        merging.coldMillis(), merging.coldOpsPerSecond(), merging.maxBytes(), SHARDS)));
        for (int i = 0; i < nodes; i++) {
            cluster.addNode("n" + (100 + i), "");
        }
        cluster.form(SHARDS, shardBytes);
        cluster.writeNanos = 3_000 + 300 * (seed % 10);
        cluster.capacity = OPS * (10_000 + 3 * cluster.writeNanos) / nodes;
        return cluster;
    }

    private static void heat(SimulatedCluster cluster, int firstSlot, int slots, double background) {
        Arrays.fill(cluster.slotOps, background * OPS / SLOTS);
        Arrays.fill(cluster.slotOps, firstSlot, firstSlot + slots, (1 - background) * OPS / slots);
    }

    private static int secondsUntil(SimulatedCluster cluster, double share) {
        int seconds = 0;
        while (seconds < 600 && hottest(cluster) > share) {
            cluster.step();
            seconds++;
        }
        return seconds;
    }

    private static void assertStops(SimulatedCluster cluster) {
        cluster.steps(30);
        int before = cluster.started;
        cluster.steps(120);
        assertThat(cluster.started).as(Plans.describe(cluster.last)).isEqualTo(before);
    }

    @Test
    void aHotShardIsSpreadWithFewOperationsAndIdleShardsStay() {
        for (int seed = 0; seed < 10; seed++) {
            SimulatedCluster cluster = cluster(seed, 5, MIB);
            Arrays.fill(cluster.slotOps, OPS / SLOTS / 4);
            cluster.settings = cluster.settings.with(AutomationSwitches.OFF);
            cluster.steps(25);
            heat(cluster, 0, SLOTS_PER_SHARD, 0);
            cluster.steps(15);
            cluster.settings = cluster.settings.with(AutomationSwitches.ALL);

            assertThat(secondsUntil(cluster, 1.3)).as("seed %d", seed).isLessThanOrEqualTo(8);
            assertStops(cluster);

            assertThat(cluster.started).as("seed %d: %s", seed, cluster.counts).isLessThanOrEqualTo(8);
            assertThat(cluster.shards.subMap(1, SHARDS).values())
                    .allSatisfy(idle -> assertThat(idle.stamps()).isEqualTo(ShardStamps.NONE));
        }
    }

    @Test
    void aLargeHotShardHandsOverLeadershipsAtOnceAndMovesDataOnlyForALastingLoad() {
        SimulatedCluster cluster = cluster(1, 5, 512 * MIB);
        heat(cluster, 0, SLOTS_PER_SHARD, 0);
        cluster.steps(10);

        Set<String> leaders = new TreeSet<>();
        cluster.shards.values().stream()
                .filter(shard -> shard.slots().get(0).first() < SLOTS_PER_SHARD)
                .forEach(shard -> leaders.add(shard.leader()));
        assertThat(leaders).containsExactly("n100", "n101", "n102");
        assertThat(cluster.bytesMoved).isZero();
        assertThat(secondsUntil(cluster, 1.3)).isLessThan(120);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 6, 9, 12, 24})
    void aUniformLoadReachesAllNodesAndThenThePlannerStops(int nodes) {
        for (int seed = 0; seed < 10; seed++) {
            SimulatedCluster cluster = cluster(seed, nodes, MIB);
            Arrays.fill(cluster.slotOps, OPS / SLOTS);

            cluster.steps(25);

            assertThat(hottest(cluster)).as("seed %d", seed).isLessThan(1.2);
            assertStops(cluster);
            assertThat(cluster.shards.size()).as("seed %d", seed).isLessThanOrEqualTo(SHARDS + nodes);
        }
    }

    @Test
    void aNodeThatJoinsSaturatedNodesTakesItsShare() {
        for (int seed = 0; seed < 10; seed++) {
            SimulatedCluster cluster = cluster(seed, 3, MIB);
            Arrays.fill(cluster.slotOps, 1.5 * OPS / SLOTS);
            cluster.steps(60);
            cluster.addNode("n103", "");

            cluster.steps(15);

            assertThat(hottest(cluster)).as("seed %d", seed).isLessThan(1.12);
            assertStops(cluster);
        }
    }

    /**
     * Tests that a drop in the whole cluster's load does not keep the planner from giving a new node work. The planner
     * normally leaves a shard in place while the shard's load is falling, because its hot spot may be about to
     * disappear. That rule must not apply when the load of all shards falls together. The new node must therefore lead
     * a shard within seconds.
     */
    @Test
    void aNodeThatJoinsAfterTheThroughputHasFallenLeadsAtOnce() {
        SimulatedCluster cluster = cluster(1, 3, MIB);
        Arrays.fill(cluster.slotOps, 6 * OPS / SLOTS);
        cluster.steps(60);
        Arrays.fill(cluster.slotOps, 1.5 * OPS / SLOTS);
        cluster.steps(15);
        cluster.addNode("n103", "");

        cluster.steps(3);

        assertThat(cluster.shards.values()).anyMatch(shard -> "n103".equals(shard.leader()));
    }

    /**
     * All nodes share one saturated machine, so spreading load cannot help. The planner therefore has no reason to
     * postpone moving replicas to the new node.
     */
    @Test
    void aNodeThatJoinsASaturatedSharedMachineGetsItsReplicas() {
        SimulatedCluster cluster = cluster(1, 3, MIB);
        heat(cluster, 0, SLOTS_PER_SHARD, 0);
        cluster.addNode("n103", "");
        cluster.nodes.keySet().forEach(node -> cluster.otherwiseUsed.put(node, 1.0));

        cluster.steps(60);

        assertThat(cluster.shards.values())
                .filteredOn(shard -> shard.replicaOn("n103") != null)
                .hasSizeGreaterThanOrEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0, 0.2})
    @Tag("extended")
    void aHotSpotThatKeepsMovingLeavesABoundedNumberOfShards(double background) {
        SimulatedCluster cluster = cluster(2, 5, MIB);
        int most = 0;
        int uneven = 0;
        int jumps = 120;
        for (int jump = 0; jump < jumps; jump++) {
            heat(cluster, cluster.random.nextInt(SLOTS - 12), 12, background);
            for (int second = 0; second < 30; second++) {
                cluster.step();
                uneven += hottest(cluster) > 1.3 ? 1 : 0;
                most = Math.max(most, cluster.shards.size());
            }
        }

        assertThat(most).as(cluster.counts.toString()).isLessThanOrEqualTo(64);
        assertThat(uneven / jumps).as("seconds per hot spot").isLessThanOrEqualTo(12);
    }

    @Test
    void aNodeWithRepeatedOutagesDoesNotBecomeThePreferredLeaderOfMostShards() {
        for (int seed = 0; seed < 5; seed++) {
            SimulatedCluster cluster = cluster(seed, 3, MIB);
            cluster.capacity = 0; // The nodes report no use of their processors, so any imbalance counts.
            Arrays.fill(cluster.slotOps, OPS / SLOTS);
            cluster.steps(60);
            for (int outage = 0; outage < 6; outage++) {
                cluster.kill("n102");
                cluster.step();
                cluster.revive("n102");
                cluster.steps(2);
            }
            assertThat(cluster.shards.values().stream()
                            .filter(shard -> "n102".equals(shard.preferredLeader()))
                            .mapToInt(shard -> shard.slotCount())
                            .sum())
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(SLOTS / 2);
        }
    }
}
