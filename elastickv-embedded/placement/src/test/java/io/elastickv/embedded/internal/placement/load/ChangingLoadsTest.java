package io.elastickv.embedded.internal.placement.load;

import static io.elastickv.embedded.internal.placement.load.LoadReports.follower;
import static io.elastickv.embedded.internal.placement.load.LoadReports.leader;
import static io.elastickv.embedded.internal.placement.load.LoadReports.report;
import static io.elastickv.embedded.internal.placement.load.LoadReports.slot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the load table corrects moving averages when a load stops, starts or moves to another replica. */
final class ChangingLoadsTest {

    /** The fraction of a short-term average that remains after one second without load. */
    private static final double KEPT = Math.exp(-1 / LoadMeter.FAST_SECONDS);

    private static final int SHARD = 7;
    private static final int OTHER = 8;

    private final LoadTable table = new LoadTable();

    private void put(String node, long millis, LoadReport.Replica... replicas) {
        table.put(report(node, millis, replicas), millis);
    }

    /** Reports the given average for one shard and a constant load for another shard. */
    private Loads average(long millis, double reads) {
        put("n1", millis, leader(SHARD, slot(100, reads, 0)), leader(OTHER, slot(200, 500, 0)));
        return table.loads(millis);
    }

    @Test
    void aStoppedLoadCountsAsZeroUntilItResumes() {
        average(0, 1_000);
        assertThat(average(1_000, 1_000).of(SHARD).opsPerSecond()).isEqualTo(1_000);

        Loads stopped = average(2_000, 1_000 * KEPT);
        assertThat(stopped.of(SHARD).opsPerSecond()).isZero();
        assertThat(stopped.of(OTHER).opsPerSecond()).isEqualTo(500);
        assertThat(stopped.changing()).isFalse();

        // This measurement covers only half a second.
        double faded = 1_000 * KEPT * Math.sqrt(KEPT);
        assertThat(average(3_000, faded).of(SHARD).opsPerSecond()).isZero();
        assertThat(average(4_000, faded).of(SHARD).opsPerSecond()).isEqualTo(faded);
    }

    @Test
    void aStartedLoadIsChangingForOneReport() {
        average(0, 0);
        assertThat(average(1_000, 1_000 * (1 - KEPT)).changing()).isTrue();
        assertThat(average(2_000, 1_000 * (1 - KEPT * KEPT)).changing()).isFalse();
    }

    @Test
    void theAveragesRemainIfAllLoadPauses() {
        put("n1", 0, leader(SHARD, slot(100, 1_000, 0)));
        put("n1", 1_000, leader(SHARD, slot(100, 1_000 * KEPT, 0)));

        assertThat(table.loads(1_000).of(SHARD).opsPerSecond()).isEqualTo(1_000 * KEPT);
        assertThat(table.loads(1_000).changing()).isTrue();
    }

    @Test
    void anEarlyReportIsNotCompared() {
        average(0, 1_000);
        assertThat(average(100, 700).of(SHARD).opsPerSecond()).isEqualTo(700);
    }

    @Test
    void theReportsOfTwoLeadersAreNotCompared() {
        average(0, 1_000);
        put("n1", 1_000, follower(SHARD, MeterReading.NONE), leader(OTHER, slot(200, 500, 0)));
        put("n2", 1_000, leader(SHARD, slot(100, 300, 0)));

        assertThat(table.loads(1_000).of(SHARD).opsPerSecond()).isEqualTo(300);
    }

    @Test
    void aSplitDoesNotLookLikeAStoppedLoad() {
        MeterReading both = new MeterReading(
                1_000, 0, 1_000, 0, 0, 0, 0, new int[] {100, 101}, new double[] {300, 700}, new double[2], List.of());
        put("n1", 0, leader(SHARD, both));

        assertThat(average(1_000, 300).of(SHARD).opsPerSecond()).isEqualTo(300);
    }

    @Test
    void aLoadHasNotStoppedWhileFollowersServeIt() {
        average(0, 100);
        put("n2", 1_000, follower(SHARD, slot(100, 5_000, 0)));

        assertThat(average(1_000, 100 * KEPT).of(SHARD).opsPerSecond()).isCloseTo(5_000 + 100 * KEPT, within(1e-6));
    }

    @Test
    void theReadsOfARemovedReplicaFadeAsThoseOfItsSuccessorGrow() {
        put("n1", 0, leader(SHARD, slot(100, 1_000, 0)));
        for (int second = 1; second <= 4; second++) {
            put("n1", second * 1_000);
            put("n2", second * 1_000, leader(SHARD, slot(100, 1_000 * (1 - Math.pow(KEPT, second)), 0)));
            assertThat(table.loads(second * 1_000).of(SHARD).opsPerSecond()).isCloseTo(1_000, within(1e-6));
        }

        table.clear();
        put("n2", 5_000, leader(SHARD, slot(100, 10, 0)));
        assertThat(table.loads(5_000).of(SHARD).opsPerSecond()).isEqualTo(10);
    }

    @Test
    void departedReadsAddUpAndAreForgottenAfterTwoMinutes() {
        DepartedReads departed = new DepartedReads();
        departed.compare(report("n1", 0, leader(SHARD, slot(100, 100, 0))), 0, report("n1", 1));
        departed.compare(report("n2", 0, leader(SHARD, slot(100, 40, 0))), 1_000, report("n2", 1));
        assertThat(departed.reads(SHARD, 1_000)).isCloseTo(100 * KEPT + 40, within(1e-6));
        assertThat(departed.steadyReads(SHARD, 1_000))
                .isCloseTo(50 * Math.exp(-1 / LoadMeter.STEADY_SECONDS) + 20, within(1e-6));

        departed.compare(report("n1", 2), 122_000, report("n1", 3));
        assertThat(departed.steadyReads(SHARD, 122_000)).isZero();
    }

    @Test
    void theApplyTimeIsThatOfTheMedianReplica() {
        put("n1", 0, leader(SHARD, applying(100, 2_000)));
        put("n2", 0, follower(SHARD, applying(101, 9_000)));
        assertThat(table.loads(0).of(SHARD).applyNanosPerSecond()).isEqualTo(100 * 2_000);

        put("n3", 0, follower(SHARD, applying(102, 3_000)));
        assertThat(table.loads(0).of(SHARD).applyNanosPerSecond()).isEqualTo(101 * 3_000);
    }

    private static MeterReading applying(double writes, double nanosPerWrite) {
        return new MeterReading(
                0,
                writes,
                0,
                writes,
                0,
                0,
                writes * nanosPerWrite,
                new int[] {100},
                new double[1],
                new double[] {writes},
                List.of());
    }
}
