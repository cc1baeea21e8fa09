package io.elastickv.benchmarks.elastic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.elastickv.api.OperationInfo;
import io.elastickv.api.OperationInfo.Kind;
import io.elastickv.api.OperationInfo.Outcome;
import io.elastickv.benchmarks.elastic.Timeline.Sample;
import io.elastickv.samples.Plot;
import java.io.StringReader;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.xml.sax.InputSource;

/** Tests the arithmetic, the plot and the summary of a timeline. */
class TimelineTest {

    private static final Instant START = Instant.EPOCH;

    /** The load completes 100 operations per second for four seconds, and then 200 per second for six seconds. */
    private static final Timeline TIMELINE = new Timeline(
            "puts & gets <10 s>",
            START,
            List.of(new Sample(0, 1_000), new Sample(1.5, 1_150), new Sample(4, 1_400), new Sample(10, 2_600)),
            List.of(
                    operation("split", Kind.SPLIT_SHARD, 0, 1, 1),
                    operation("long", Kind.MOVE_REPLICA, 0, 0, 5),
                    operation("overlapping", Kind.MOVE_REPLICA, 3, 2, 3),
                    operation("later", Kind.MOVE_REPLICA, 8, 6, 8),
                    operation("running", Kind.MOVE_REPLICA, 4, 9, -1)),
            Map.of(START.plusSeconds(4), "automation on"));

    private static OperationInfo operation(String what, Kind kind, int shard, int from, int to) {
        return new OperationInfo(
                1,
                kind,
                OptionalInt.of(shard),
                Optional.empty(),
                what,
                "",
                "",
                "",
                START.plusSeconds(from),
                to < 0 ? Optional.empty() : Optional.of(START.plusSeconds(to)),
                to < 0 ? Outcome.RUNNING : Outcome.DONE);
    }

    @Test
    void throughputIsInterpolatedBetweenIrregularSamples() {
        assertThat(TIMELINE.perSecond(1, 2)).isCloseTo(100, within(1e-6));
        assertThat(TIMELINE.perSecond(3, 5)).isCloseTo(150, within(1e-6));
        assertThat(TIMELINE.perSecond(0, 10)).isCloseTo(160, within(1e-6));
        assertThat(TIMELINE.perSecond(9, 11)).isNaN();
    }

    @Test
    void aGoalIsReachedAtTheEndOfTheFirstWindowThatMeetsIt() {
        assertThat(TIMELINE.secondsUntil(170, 1, 5)).hasValue(7);
        assertThat(TIMELINE.secondsUntil(201, 1, 5)).isEmpty();
    }

    @Test
    void theSummaryCountsOperationsAndTimesOnlyCompletedMoves() {
        OperationSummary summary = new OperationSummary(TIMELINE.operations());
        assertThat(summary.byKind()).hasToString("{MOVE_REPLICA=4, SPLIT_SHARD=1}");
        assertThat(summary.countOutside(Set.of(0, 8))).isEqualTo(2);
        assertThat(summary.moves()).isEqualTo("replica move median 2.0 s, longest 5.0 s (1 running or aborted)");
        assertThat(new OperationSummary(List.of()).moves()).isEqualTo("no completed replica move");
    }

    @Test
    void thePlotDrawsTheThroughputToScaleAndMarksCompletedOperations() throws XPathExpressionException {
        assertThat(select("//@points")).startsWith("165.0,161.0 ").endsWith(" 795.0,66.0");
        assertThat(select("count(//*[@class='MOVE_REPLICA'])")).isEqualTo("3");
    }

    @Test
    void thePlotHasItsTitleAndOnePointPerSecond() throws XPathExpressionException {
        assertThat(select("//*[@font-weight='bold']")).isEqualTo(TIMELINE.title());
        assertThat(select("//@points").strip().split(" ")).hasSize(10);
    }

    private static String select(String path) throws XPathExpressionException {
        Plot plot = new Plot("test");
        TIMELINE.drawOn(plot);
        InputSource svg = new InputSource(new StringReader(plot.toSvg()));
        return XPathFactory.newInstance().newXPath().evaluate(path, svg);
    }
}
