package io.elastickv.samples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Tests that the report is a self-contained page that includes all recorded data. */
final class HotspotReportTest {

    private static final Instant START = Instant.ofEpochMilli(1_700_000_000_000L);

    private final HotspotReport report = new HotspotReport("A <storm> & more", "storm", "ops/s");

    private static OperationInfo split(String reason) {
        return new OperationInfo(
                7,
                OperationInfo.Kind.SPLIT_SHARD,
                OptionalInt.of(3),
                Optional.of(new SlotRange(100, 199)),
                "slots 100-199 of shard 3 become a shard",
                reason,
                "SPLIT",
                "",
                START.plusMillis(1_500),
                Optional.of(START.plusMillis(1_750)),
                OperationInfo.Outcome.DONE);
    }

    @Test
    void allThatItWasToldIsInThePage() {
        double[] slots = new double[16384];
        slots[100] = 1234.4;
        ShardInfo shard = new ShardInfo(
                3, List.of(new SlotRange(0, 16383)), 1, List.of("n1"), Optional.of("n1"), 1, ShardInfo.State.SERVING);
        report.slots(START, slots, List.of(shard));
        report.line("zipf", "12.3k");
        report.node(START, "n1", 1.25);
        report.traffic(START, START.plusSeconds(1), 1234.5, 3.25);
        report.mark(START.plusSeconds(1), "automation on");
        report.operations(List.of(split("at 1.8 of the mean")));

        assertThat(report.html())
                .startsWith("<!DOCTYPE html>")
                .contains("\"bands\":[1234,0,0,", "\"shards\":[[0,3]]")
                .contains("\"lines\":[[\"zipf\",\"12.3k\"]]")
                .contains("\"nodes\":[{\"name\":\"n1\",\"loads\":[[1700000000000,1.250]]}]")
                .contains("\"ops\":1235,\"p99\":3.250")
                .contains("\"marks\":[[1700000001000,\"automation on\"]]")
                .contains("\"from\":1700000001500,\"to\":1700000001750,\"slots\":[100,199]")
                .doesNotContain("/*DATA*/", "/*STYLE*/", "/*CHARTS*/");
    }

    @Test
    void aPauseBetweenTwoIntervalsIsAGapInTheHeatMap() {
        for (int second : new int[] {1, 3}) {
            Instant end = START.plusSeconds(second);
            report.traffic(end.minusSeconds(1), end, 100, 1);
            report.slots(end, new double[16384], List.of());
        }
        assertThat(report.html()).contains("\"from\":1700000002000,\"to\":1700000003000,\"bands\"");
    }

    @Test
    void itLoadsNothingFromAnywhere() {
        assertThat(report.html()).doesNotContainPattern("(src|href)=").doesNotContain("@import", "fetch(", "url(");
        assertThat(report.html()).doesNotContain("http");
    }

    @Test
    void noTextCanLeaveTheScript() {
        report.operations(List.of(split("</script><script>alert(1)</script> \"quoted\" \\ \u2028 \n")));
        String html = report.html();
        assertThat(html.split("</script>", -1)).hasSize(2);
        assertThat(html).contains("\\u003c/script\\u003e").contains("\\u0022quoted\\u0022 \\u005c \\u2028 \\u000a");
        assertThat(html).contains("\"title\":\"A \\u003cstorm\\u003e \\u0026 more\"");
    }

    @Test
    void aRunningOperationHasNoEnd() {
        OperationInfo done = split("x");
        report.operations(List.of(new OperationInfo(
                done.id(),
                done.kind(),
                done.shard(),
                Optional.empty(),
                done.what(),
                done.reason(),
                done.by(),
                done.note(),
                done.started(),
                Optional.empty(),
                OperationInfo.Outcome.RUNNING)));
        assertThat(report.html()).contains("\"outcome\":\"RUNNING\",\"from\":").doesNotContain("\"to\":", "\"slots\":");
    }

    @Test
    void anEmptyReportIsAPageToo() {
        assertThat(report.html()).contains("\"heat\":[]").contains("\"operations\":[]");
    }

    @Test
    void aRowHasACellForEachHeading() {
        assertThatIllegalArgumentException().isThrownBy(() -> report.line("one"));
    }
}
