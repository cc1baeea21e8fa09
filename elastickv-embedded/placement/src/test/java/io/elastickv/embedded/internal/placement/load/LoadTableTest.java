package io.elastickv.embedded.internal.placement.load;

import static io.elastickv.embedded.internal.placement.load.LoadReports.follower;
import static io.elastickv.embedded.internal.placement.load.LoadReports.key;
import static io.elastickv.embedded.internal.placement.load.LoadReports.leader;
import static io.elastickv.embedded.internal.placement.load.LoadReports.report;
import static io.elastickv.embedded.internal.placement.load.LoadReports.slot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.within;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.ShardLoad;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests, in virtual time, how the nodes' reports are combined into the loads of shards, slots and nodes. */
final class LoadTableTest {

    private final LoadTable book = new LoadTable(PlanSettings.DEFAULT.costs(), 1);

    @Test
    void readsAreSummedAndWritesAreCountedOnce() {
        book.put(report("n1", 1, leader(7, slot(100, 50, 30))), 1_000);
        book.put(report("n2", 1, follower(7, slot(100, 20, 30))), 1_000);
        book.put(report("n3", 1, follower(7, slot(100, 10, 30))), 1_000);

        ShardLoadStats shard = book.shards(1_000).get(7);
        assertThat(shard.leader()).isEqualTo("n1");
        assertThat(shard.readsPerSecond()).isEqualTo(80);
        assertThat(shard.writesPerSecond()).isEqualTo(30);
        assertThat(shard.steadyOpsPerSecond()).isEqualTo(55);
        assertThat(shard.bytesPerSecond()).isEqualTo(80 * 100 + 30 * 200);
        assertThat(shard.entries()).isEqualTo(1000);
        assertThat(shard.sizeBytes()).isEqualTo(100_000);
        assertThat(shard.slots().of(100)).isEqualTo(110);
        assertThat(book.slotLoads(1_000)[100]).isEqualTo(110);
        assertThat(book.sizes(1_000)).containsEntry(7, 100_000L);

        ShardLoad load = book.loads(1_000).of(7);
        assertThat(load.opsPerSecond()).isEqualTo(110);
        assertThat(load.applyNanosPerSecond()).isEqualTo(90_000);
    }

    @Test
    void theUseOfProcessorsIsWhatTheNodesSayThatWereHeard() {
        LoadReport first = report("n1", 1, leader(7, slot(100, 50, 30)));
        book.put(new LoadReport("n1", 1, 1L << 40, 0.75, first.replicas()), 1_000);
        book.put(report("n2", 1, follower(7, slot(100, 20, 30))), 1_000);
        assertThat(book.loads(1_000).useByNode()).containsOnly(Map.entry("n1", 0.75), Map.entry("n2", Double.NaN));
        assertThat(book.loads(1_001 + LoadTable.SILENT_MILLIS).useByNode()).isEmpty();
    }

    @Test
    void whatANewReplicaHasCaughtUpWithIsNoLoad() {
        book.put(report("n1", 1, leader(7, slot(100, 50, 9_000))), 0);
        book.put(report("n2", 1, follower(7, slot(100, 0, 30))), 0);
        book.put(report("n3", 1, follower(7, slot(100, 0, 31))), 0);
        ShardLoadStats shard = book.shards(0).get(7);
        assertThat(shard.leader()).isEqualTo("n1");
        assertThat(shard.writesPerSecond()).isEqualTo(31);
        assertThat(shard.applyNanosPerSecond()).isEqualTo(93_000);
        assertThat(shard.slots().of(100)).isEqualTo(81);
        assertThat(book.nodes(0).get("n1").writesPerSecond()).isCloseTo(31, within(1e-9));
        assertThat(book.nodes(0).get("n1").cost())
                .isCloseTo(81 * 10_000.0 + 50 * 100 + 31 * 200 + 2 * 31 * 3_000, within(1e-3));
    }

    @Test
    void slotsThatTheLeaderDoesNotTellOfAreNotKnownFromOthers() {
        MeterReading untold = new MeterReading(
                50, 30, 50, 30, 0, 0, 0, new int[0], new double[0], new double[0], List.of(key(100, "k", 0.9)));
        book.put(report("n1", 1, leader(7, untold)), 0);
        book.put(report("n2", 1, follower(7, slot(100, 0, 30))), 0);
        book.put(report("n3", 1, follower(7, slot(100, 0, 30))), 0);
        assertThat(book.shards(0).get(7).slots().total()).isZero();
        assertThat(book.shards(0).get(7).hotKeys()).isEmpty();
    }

    @Test
    void ofTwoLeadersTheOneWithTheLargerTermLeads() {
        MeterReading reading = slot(1, 0, 10);
        book.put(report("n1", 1, new LoadReport.Replica(7, 5, true, true, 1, 1, reading)), 0);
        book.put(report("n2", 1, new LoadReport.Replica(7, 6, true, true, 2, 2, slot(1, 0, 20))), 0);
        assertThat(book.shards(0).get(7).leader()).isEqualTo("n2");
        assertThat(book.shards(0).get(7).writesPerSecond()).isEqualTo(20);
    }

    @Test
    void whileNobodyLeadsTheWritesThatAllHaveAppliedAreStillKnown() {
        book.put(report("n1", 1, follower(7, slot(1, 5, 10))), 0);
        book.put(report("n2", 1, follower(7, slot(1, 5, 12))), 0);
        ShardLoadStats shard = book.shards(0).get(7);
        assertThat(shard.leader()).isNull();
        assertThat(shard.writesPerSecond()).isEqualTo(12);
        assertThat(shard.readsPerSecond()).isEqualTo(10);
    }

    @Test
    void aSilentNodeIsForgotten() {
        book.put(report("n1", 1, leader(7, slot(1, 10, 0))), 1_000);
        book.put(report("n2", 1, follower(7, slot(1, 5, 0))), 4_000);

        assertThat(book.nodes(6_000)).containsOnlyKeys("n1", "n2");
        assertThat(book.freeBytes("n1", 6_000)).isEqualTo(1L << 40);
        assertThat(book.shards(6_000).get(7).readsPerSecond()).isEqualTo(15);
        assertThat(book.nodes(6_001)).containsOnlyKeys("n2");
        assertThat(book.freeBytes("n1", 6_001)).isEqualTo(Long.MAX_VALUE);
        assertThat(book.shards(6_001).get(7).readsPerSecond()).isEqualTo(5);
        assertThat(book.loads(10_000).byShard()).isEmpty();
    }

    @Test
    void aReportThatWasOvertakenIsIgnoredUnlessTheClockWasSetBack() {
        book.put(report("n1", 2_000, leader(7, slot(1, 10, 0))), 0);
        book.put(report("n1", 1_000, leader(7, slot(1, 99, 0))), 100);
        assertThat(book.shards(100).get(7).readsPerSecond()).isEqualTo(10);
        book.put(report("n1", 1_500, leader(7, slot(1, 50, 0))), 6_000);
        assertThat(book.shards(6_000).get(7).readsPerSecond()).isEqualTo(50);
    }

    @Test
    void aShardIsColdSinceItsLoadFellBelowTheBoundWithoutABreak() {
        book.put(report("n1", 1, leader(7, slot(1, 0.2, 0.1))), 1_000);
        assertThat(book.loads(1_000).of(7).coldSinceMillis()).isEqualTo(1_000);
        book.put(report("n1", 2, leader(7, slot(1, 0.3, 0.1))), 5_000);
        assertThat(book.loads(5_000).of(7).coldSinceMillis()).isEqualTo(1_000);
        book.put(report("n1", 3, leader(7, slot(1, 30, 0.1))), 6_000);
        assertThat(book.loads(6_000).of(7).coldSinceMillis()).isEqualTo(ShardLoad.NOT_COLD);
        book.put(report("n1", 4, leader(7, slot(1, 0, 0))), 7_000);
        assertThat(book.loads(7_000).of(7).coldSinceMillis()).isEqualTo(7_000);
    }

    @Test
    void ofAShardThatNobodySpeaksOfNothingIsKnown() {
        assertThat(book.loads(0).of(7)).isSameAs(ShardLoad.NONE);
        assertThat(book.loads(0).of(7).coldSinceMillis()).isEqualTo(ShardLoad.NOT_COLD);
    }

    @Test
    void aKeysShareIsWeighedByWhatEachReplicaServed() {
        // The key receives 90 of 100 operations on n1, and 10 of 100 on n2. That makes 100 of 200 operations, or half
        // of the total.
        book.put(report("n1", 1, leader(7, slot(9, 60, 40, key(9, "k", 0.9)))), 0);
        book.put(report("n2", 1, follower(7, slot(9, 100, 40, key(9, "k", 0.1), key(9, "other", 0.3)))), 0);

        ShardLoadStats shard = book.shards(0).get(7);
        assertThat(shard.hotKeys()).hasSize(2);
        assertThat(shard.hotKeys().get(0).key()).isEqualTo(Bytes.utf8("k"));
        assertThat(shard.hotKeys().get(0).shareOfSlot()).isCloseTo(0.5, within(1e-9));
        assertThat(shard.hotKeys().get(1).shareOfSlot()).isCloseTo(0.15, within(1e-9));
    }

    @Test
    void aNodeCarriesWhatItServesAndWhatItLeads() {
        book.put(report("n1", 1, leader(7, slot(9, 60, 40)), follower(8, slot(10, 5, 100))), 0);

        NodeLoadStats node = book.nodes(0).get("n1");
        assertThat(node.readsPerSecond()).isEqualTo(65);
        assertThat(node.writesPerSecond()).isEqualTo(40);
        assertThat(node.bytesPerSecond()).isEqualTo(65 * 100 + 40 * 200);
        assertThat(node.leaders()).isEqualTo(1);
        assertThat(node.replicas()).isEqualTo(2);
        assertThat(node.storedBytes()).isEqualTo(190_000);
        // The cost is 10 us per operation, plus 1 ns per byte, plus twice the time spent applying commands.
        assertThat(node.cost()).isEqualTo(105 * 10_000.0 + 14_500 + 2 * (40 + 100) * 3_000.0);
    }

    @Test
    void aMovedLeadershipIsNoDipInTheLoad() {
        // The old leader's moving average of reads falls at the same rate at which the new leader's average rises.
        double fade = Math.exp(-1 / 3.0);
        double old = 90;
        double young = 0;
        for (int second = 0; second < 10; second++) {
            old *= fade;
            young += (90 - young) * (1 - fade);
            book.put(report("n1", second, follower(7, slot(1, old, 30))), second * 1000);
            book.put(report("n2", second, leader(7, slot(1, young, 30))), second * 1000);
            assertThat(book.loads(second * 1000).of(7).opsPerSecond()).isCloseTo(120, within(1e-6));
        }
    }

    @Test
    void anotherNodeGetsTheSameFigures() {
        book.put(report("n1", 1, leader(7, slot(9, 60, 40, key(9, "k", 0.9)))), 10_000);
        book.put(report("n2", 1, follower(7, slot(9, 100, 40))), 8_000);
        LoadTable copy = LoadTable.decode(book.encode(10_000), 500_000);

        assertThat(copy.shards(500_000)).usingRecursiveComparison().isEqualTo(book.shards(10_000));
        assertThat(copy.slotLoads(500_000)).isEqualTo(book.slotLoads(10_000));
        assertThat(copy.nodes(503_000)).containsKeys("n1", "n2");
        assertThat(copy.nodes(503_001)).containsOnlyKeys("n1");
        byte[] damaged = book.encode(10_000);
        damaged[0] = 2;
        assertThatIllegalArgumentException().isThrownBy(() -> LoadTable.decode(damaged, 0));
    }
}
