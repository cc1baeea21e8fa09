package io.elastickv.samples;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.OperationInfo;
import io.elastickv.api.OperationInfo.Kind;
import io.elastickv.api.OperationInfo.Outcome;
import java.io.StringReader;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

/** Checks that the SVG heat map is well-formed and shows the recorded loads and operations at the right times. */
final class NodeHeatMapTest {

    private static final Instant START = Instant.ofEpochSecond(1_700_000_000L);

    private final HotspotReport report = new HotspotReport("unused");

    private List<String> select(String xpath) throws XPathExpressionException {
        var svg = new InputSource(new StringReader(report.heatMap("A <hot> & busy shard")));
        var found = (NodeList) XPathFactory.newInstance().newXPath().evaluate(xpath, svg, XPathConstants.NODESET);
        return IntStream.range(0, found.getLength())
                .mapToObj(i -> found.item(i).getTextContent())
                .toList();
    }

    private static OperationInfo operation(Kind kind, Outcome outcome, int endSecond) {
        Optional<Instant> ended =
                outcome == Outcome.RUNNING ? Optional.empty() : Optional.of(START.plusSeconds(endSecond));
        return new OperationInfo(1, kind, OptionalInt.of(0), Optional.empty(), "", "", "", "", START, ended, outcome);
    }

    private void recordTwoSeconds() {
        report.node(START.plusSeconds(1), "n1", 1.9);
        report.node(START.plusSeconds(1), "n2", 0.1);
        report.node(START.plusSeconds(2), "n1", 1.0);
        report.node(START.plusSeconds(2), "n2", 1.0);
    }

    @Test
    void aSampleIsNotStretchedOverAGap() throws Exception {
        report.node(START.plusSeconds(1), "n1", 1);
        report.node(START.plusSeconds(10), "n1", 1);

        assertThat(select("//*[@class='load']/@x")).containsExactly("130.0", "760.0");
    }

    @Test
    void eachSampleIsACellInTheColorOfItsLoad() throws Exception {
        recordTwoSeconds();

        assertThat(select("//*[@class='load']/@x")).containsExactly("130.0", "480.0", "130.0", "480.0");
        List<String> legend = select("//*[@class='legend']/@fill");
        assertThat(select("//*[@class='load']/@fill"))
                .containsExactly(legend.get(4), legend.get(2), legend.get(0), legend.get(2));
    }

    @Test
    void onlyCompletedOperationsWithinTheTimeSpanAreMarked() throws Exception {
        recordTwoSeconds();
        report.operations(List.of(
                operation(Kind.SPLIT_SHARD, Outcome.DONE, 1),
                operation(Kind.SPLIT_SHARD, Outcome.DONE, 3),
                operation(Kind.TRANSFER_LEADER, Outcome.UNDONE, 1),
                operation(Kind.TRANSFER_LEADER, Outcome.RUNNING, 0),
                operation(Kind.MOVE_REPLICA, Outcome.DONE, 2)));

        assertThat(select("//*[@class='SPLIT_SHARD']/@d"))
                .singleElement()
                .asString()
                .startsWith("M480.0,");
        assertThat(select("//*[@class='TRANSFER_LEADER']")).isEmpty();
        assertThat(select("//*[@class='MOVE_REPLICA']/@d"))
                .singleElement()
                .asString()
                .startsWith("M830.0,");
    }

    @Test
    void theTitleTheAxesAndTheNotesAreLabelled() throws Exception {
        recordTwoSeconds();
        report.mark(START.plusMillis(990), "too early");
        report.mark(START.plusMillis(1_500), "automation on");

        assertThat(select("//*[local-name()='text']"))
                .contains("A <hot> & busy shard", "node n1", "node n2", "time in seconds", "automation on")
                .doesNotContain("too early");
    }

    @Test
    void aReportWithoutSamplesGivesAnEmptyHeatMap() throws Exception {
        assertThat(select("//*[@class='load']")).isEmpty();
        assertThat(report.heatMap("empty")).doesNotContain("NaN");
    }
}
