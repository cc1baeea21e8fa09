package io.elastickv.embedded.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the planner moves load only from nodes that are short of CPU, and only to nodes that have spare CPU.
 * Placement work with other purposes must happen even if all nodes are idle.
 */
final class ShortageTest {

    /** One core for each node. */
    private static final double CAPACITY = 1e9;

    /**
     * Creates five nodes with ten shards, one of which receives all the load. The CPU utilization of that shard's
     * leader is 26 %.
     */
    private static SimulatedCluster hotShard() {
        SimulatedCluster cluster = PlannerSimulationTest.cluster(1, 5, 1, 10, 1000);
        cluster.capacity = CAPACITY;
        cluster.settings = PlannerSimulationTest.SETTINGS.with(new PlanSettings.Merging(600_000, 20, 512 << 20, 10));
        Arrays.fill(cluster.slotOps, 300, 400, 200);
        return cluster;
    }

    private static double mostUsed(SimulatedCluster cluster) {
        return cluster.use().values().stream().mapToDouble(v -> v).max().orElseThrow();
    }

    private static Map<String, Integer> leaders(SimulatedCluster cluster) {
        Map<String, Integer> leaders = new TreeMap<>();
        cluster.nodes.keySet().forEach(node -> leaders.put(node, 0));
        cluster.shards.values().forEach(shard -> leaders.merge(shard.leader(), 1, Integer::sum));
        return leaders;
    }

    private static Map<String, Integer> replicas(SimulatedCluster cluster) {
        Map<String, Integer> replicas = new TreeMap<>();
        cluster.shards
                .values()
                .forEach(shard -> shard.replicas().forEach(replica -> replicas.merge(replica.node(), 1, Integer::sum)));
        return replicas;
    }

    @Test
    void aHotShardOnIdleNodesIsLeftAlone() {
        SimulatedCluster cluster = hotShard();
        cluster.steps(600);
        assertThat(PlannerSimulationTest.hottest(cluster)).isGreaterThan(2);
        assertThat(cluster.started).as(cluster.counts.toString()).isZero();
        assertThat(Plans.describe(cluster.last))
                .contains("times the mean load, but only 2")
                .contains("% of its capacity is in use");
    }

    /** This setting suits machines that several nodes share. */
    @Test
    void whereProcessorsAreNotAskedForTheHotShardIsSpreadUntilNodesAreEven() {
        for (double use : new double[] {0, 0.3, 1}) {
            SimulatedCluster cluster = hotShard();
            cluster.settings = cluster.settings.with(cluster.settings.balance().whateverIsInUse());
            cluster.nodes.keySet().forEach(node -> cluster.otherwiseUsed.put(node, use));
            cluster.steps(120);
            assertThat(cluster.counts).as("use %s", use).containsKey("SplitShard");
            assertThat(PlannerSimulationTest.hottest(cluster)).as("use %s", use).isLessThan(1.3);
            cluster.steps(900);
            int before = cluster.started;
            cluster.steps(600);
            assertThat(cluster.started).as(Plans.describe(cluster.last)).isEqualTo(before);
        }
    }

    @Test
    void aHotShardIsSpreadWhenItsNodeIsShortAndUntilNoneIs() {
        SimulatedCluster cluster = hotShard();
        cluster.steps(60);
        Arrays.fill(cluster.slotOps, 300, 400, 800);
        cluster.steps(5);
        assertThat(cluster.counts).containsKey("SplitShard");
        cluster.steps(55);
        assertThat(mostUsed(cluster)).isLessThan(0.8);
        cluster.steps(900); // Two cold shards are merged, because the split added a shard.
        int before = cluster.started;
        cluster.steps(600);
        assertThat(cluster.started).as(Plans.describe(cluster.last)).isEqualTo(before);
        assertThat(mostUsed(cluster)).isLessThan(0.8);
    }

    /** A hot shard must not be split if its node has spare CPU, even if the node's load is far above the mean. */
    @Test
    void theHotShardOfANodeThatIsNotShortStaysWhole() {
        SimulatedCluster cluster = hotShard();
        Arrays.fill(cluster.slotOps, 300, 400, 800);
        Arrays.fill(cluster.slotOps, 600, 700, 300);
        cluster.steps(300);
        assertThat(cluster.counts).containsKey("SplitShard");
        assertThat(mostUsed(cluster)).isLessThan(0.8);
        assertThat(cluster.shards.get(6).slotCount()).isEqualTo(100);
        assertThat(cluster.shards.get(3).slotCount()).isLessThan(100);
    }

    /**
     * If all nodes are short of CPU, the planner must not move load. All nodes are short when they share a machine, or
     * when the cluster is too small. Spreading the load would then only make the request batches smaller.
     */
    @Test
    void nodesThatAreAllShortKeepWhatTheyHave() {
        SimulatedCluster cluster = hotShard();
        cluster.nodes.keySet().forEach(node -> cluster.otherwiseUsed.put(node, 0.95));
        cluster.steps(300);
        assertThat(cluster.started).as(cluster.counts.toString()).isZero();
        assertThat(Plans.describe(cluster.last)).contains("no other node has capacity left for the load");
        cluster.unheard.add("n104");
        cluster.steps(30);
        assertThat(cluster.started)
                .as("it may be short as well: " + cluster.counts)
                .isZero();
        cluster.unheard.clear();
        cluster.otherwiseUsed.remove("n104");
        cluster.steps(30);
        assertThat(cluster.counts).isNotEmpty();
        assertThat(cluster.shards.values()).anyMatch(shard -> "n104".equals(shard.leader()) && shard.id() >= 10);
    }

    /** During a rolling upgrade, nodes of an earlier version do not report their CPU utilization. */
    @Test
    void theShareOfTheLoadDecidesOnANodeThatDoesNotSayWhatItUses() {
        SimulatedCluster cluster = hotShard();
        cluster.silent.add("n104");
        cluster.steps(60);
        assertThat(cluster.started).isZero();
        cluster.silent.add(cluster.shards.get(3).leader());
        cluster.steps(60);
        assertThat(cluster.counts).containsKey("SplitShard");
    }

    /** A new node must get its fair share of replicas and leaders, even if one shard has most of the load. */
    @Test
    @Tag(SeedCount.TAG)
    void aNewNodeGetsItsPartOfReplicasAndLeadersWithoutAnyShortage() {
        for (int seed = 0; seed < SeedCount.of("shortage.seeds", 50); seed++) {
            SimulatedCluster cluster = PlannerSimulationTest.cluster(seed, 4, 1, 20, 1000);
            cluster.capacity = CAPACITY;
            cluster.shardNoise = 0.1;
            Arrays.fill(cluster.slotOps, seed % 2 == 0 ? 0 : 5);
            Arrays.fill(cluster.slotOps, 300, 350, 200);
            cluster.steps(60);
            assertThat(cluster.started).as(cluster.counts.toString()).isZero();
            cluster.addNode("n104", "z0");
            cluster.steps(180);
            assertThat(cluster.counts).as("seed %d", seed).doesNotContainKey("SplitShard");
            assertThat(replicas(cluster).values())
                    .as("replicas")
                    .allSatisfy(count -> assertThat(count).isBetween(10, 14));
            assertThat(leaders(cluster).values())
                    .as("leaders")
                    .allSatisfy(count -> assertThat(count).isBetween(3, 5));
            int before = cluster.started;
            cluster.steps(300);
            assertThat(cluster.started).as(Plans.describe(cluster.last)).isEqualTo(before);
        }
    }
}
