package io.elastickv.embedded.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import io.elastickv.embedded.internal.placement.plan.model.MemoryView;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the planner against nodes with little memory, whose reports lag behind the transfers. */
@Tag("slow")
class MemorySimulationTest {

    private static final long MIB = 1 << 20;
    private static final long SHARD_BYTES = 64 * MIB;
    private static final int SLOTS = 512;

    /** A simulated cluster in which every node has a limit that must never be exceeded. */
    private static final class Limited {
        final SimulatedCluster cluster;
        final Map<String, Long> limits = new TreeMap<>();
        private final Deque<MemoryView> reports = new ArrayDeque<>();
        private final boolean offHeap;

        /** The memory that the application uses on every node, in addition to the limit for data. */
        long applicationBytes;

        Limited(long seed, int nodes, int zones, int shards, long spareBytes) {
            this.offHeap = seed % 2 == 0;
            this.cluster = PlannerSimulationTest.cluster(seed, nodes, zones, shards, SLOTS);
            cluster.nodes.keySet().forEach(node -> limits.put(node, used(node) + spareBytes));
            cluster.memory = this::staleView;
        }

        void add(String node, String zone, long limitBytes) {
            cluster.addNode(node, zone);
            limits.put(node, limitBytes);
            reports.clear();
        }

        /**
         * Returns the memory that a node uses. A learner replica counts with its full size, as if all its data had
         * already arrived.
         */
        long used(String node) {
            return cluster.shards.values().stream()
                    .filter(shard -> shard.replicaOn(node) != null)
                    .mapToLong(ShardState::sizeBytes)
                    .sum();
        }

        /** Returns the reports of three seconds ago, which do not include learners. */
        private MemoryView staleView() {
            Map<String, MemoryView.Node> nodes = new TreeMap<>();
            limits.forEach((node, limit) -> {
                Set<Integer> counted = new TreeSet<>();
                long free = limit;
                for (ShardState shard : cluster.shards.values()) {
                    ReplicaState replica = shard.replicaOn(node);
                    if (replica != null && replica.voter()) {
                        counted.add(shard.id());
                        free -= shard.sizeBytes();
                    }
                }
                Pool pool = new Pool(free, limit + applicationBytes);
                nodes.put(
                        node,
                        new MemoryView.Node(
                                offHeap
                                        ? new MemoryRoom(true, Pool.UNLIMITED, pool)
                                        : new MemoryRoom(false, pool, Pool.UNLIMITED),
                                counted));
            });
            Map<Integer, DataSize> footprints = new TreeMap<>();
            cluster.shards.forEach((id, shard) -> footprints.put(id, new DataSize(0, shard.sizeBytes(), 0)));
            reports.add(new MemoryView(nodes, footprints));
            return new MemoryView((reports.size() > 3 ? reports.remove() : reports.element()).nodes(), footprints);
        }

        void steps(int count) {
            for (int i = 0; i < count; i++) {
                cluster.step();
                limits.forEach((node, limit) -> assertThat(used(node))
                        .as(() -> "memory of " + node + " after " + Plans.describe(cluster.last))
                        .isLessThanOrEqualTo(limit));
            }
        }

        boolean isRepaired() {
            return cluster.shards.values().stream()
                    .allMatch(shard -> shard.replicas().stream()
                                    .filter(replica -> replica.voter() && cluster.isUp(replica.node()))
                                    .count()
                            >= 3);
        }
    }

    @Test
    @Tag(SeedCount.TAG)
    void noRuleTakesANodeOverItsLimitAndRepairResumesWhenThereIsRoom() {
        for (long seed = 1; seed <= SeedCount.of("memory.seeds", 30); seed++) {
            try {
                liveThroughTrouble(seed);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static void liveThroughTrouble(long seed) {
        SplittableRandom dice = new SplittableRandom(seed);
        int nodes = 5 + dice.nextInt(4);
        int zones = 1 + dice.nextInt(3);
        Limited limited = new Limited(seed, nodes, zones, 2 * nodes, dice.nextLong(2 * SHARD_BYTES));
        SimulatedCluster cluster = limited.cluster;
        cluster.failures = 0.1;
        if (dice.nextBoolean()) {
            Arrays.fill(cluster.slotOps, 0, SLOTS / 8, 400); // Without load, the shards are merged instead.
        }
        limited.add("small", "z0", dice.nextLong(4 * SHARD_BYTES));
        limited.steps(60);
        cluster.kill("n100");
        cluster.drain("n103");
        limited.steps(700);
        for (int i = 0; i < 3; i++) {
            limited.add("large" + i, "z" + i % zones, 100 * SHARD_BYTES);
        }
        cluster.failures = 0;
        limited.steps(200);
        assertThat(limited.isRepaired()).as(Plans.describe(cluster.last)).isTrue();
        assertThat(cluster.nodes).doesNotContainKey("n103");
    }

    @Test
    void aRepairUsesTheRoomThatThereIsAndReportsTheRest() {
        Limited limited = new Limited(1, 4, 1, 8, SHARD_BYTES * 3 / 2);
        limited.cluster.kill("n100");
        limited.steps(120);
        assertThat(limited.cluster.counts).containsEntry("ReplaceDeadReplica", 3);
        assertThat(limited.cluster.last.notDone())
                .filteredOn(Plan.NotDone::lacksMemory)
                .singleElement()
                .satisfies(left -> assertThat(left.count()).isEqualTo(3));
    }

    @Test
    void aSmallStoreBesideALargeApplicationIsRebalanced() {
        Limited limited = new Limited(2, 3, 1, 8, SHARD_BYTES);
        limited.applicationBytes = 100 * SHARD_BYTES;
        limited.add("new", "z0", 8 * SHARD_BYTES);
        limited.steps(120);
        assertThat(limited.used("new")).isPositive();
    }

    @Test
    void rebalancingLeavesATenthOfTheCapacityForDataFree() {
        MemoryRoom room = new MemoryRoom(true, Pool.UNLIMITED, new Pool(200, 10_000));
        DataSize replica = new DataSize(0, 0, 50);
        assertThat(room.fitsAmply(replica, new DataSize(0, 0, 700))).isTrue();
        assertThat(room.fitsAmply(replica, new DataSize(0, 0, 900))).isFalse();
    }

    @Test
    void theTransferItselfNeedsMemory() {
        Limited limited = new Limited(1, 4, 1, 4, SHARD_BYTES + MIB);
        limited.cluster.kill("n100");
        limited.steps(120);
        assertThat(limited.cluster.counts).doesNotContainKey("ReplaceDeadReplica");
    }

    @Test
    void onlyAnOffHeapMergeNeedsRoomForASecondCopy() {
        Limited heap = new Limited(1, 3, 1, 2, SHARD_BYTES / 2);
        Limited offHeap = new Limited(2, 3, 1, 2, SHARD_BYTES / 2);
        heap.steps(700);
        offHeap.steps(700);
        assertThat(heap.cluster.shards).hasSize(1);
        assertThat(offHeap.cluster.shards).hasSize(2);
    }
}
