package io.elastickv.benchmarks.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.benchmarks.elastic.NodeCpu.Kind;
import io.elastickv.benchmarks.elastic.NodeCpu.Reading;
import io.elastickv.benchmarks.measure.CpuClock.ThreadTime;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeCpuTest {

    @ParameterizedTest
    @CsvSource({
        "elastickv-n1-lo,LOOP",
        "C2 CompilerThre,JIT",
        "VM Thread,GC",
        "GC Thread#0,GC",
        "elastickv-n5-dr,PLACEMENT",
        "elastickv-n2-ba,STORAGE",
        "elastickv-n1-ne,OTHER"
    })
    void threadsAreRecognizedByTheirTruncatedNames(String name, Kind kind) {
        assertThat(Kind.of(name)).isEqualTo(kind);
    }

    @Test
    void newThreadsCountFromZeroAndEndedThreadsCountAsOther() {
        Reading earlier = new Reading(
                1_000,
                Map.of(
                        Path.of("1"),
                        new ThreadTime("elastickv-n1-lo", 600),
                        Path.of("2"),
                        new ThreadTime("elastickv-n1-ba", 400)));
        Reading later = new Reading(
                1_200,
                Map.of(
                        Path.of("1"),
                        new ThreadTime("elastickv-n1-lo", 700),
                        Path.of("3"),
                        new ThreadTime("C1 CompilerThre", 60)));
        assertThat(NodeCpu.describe(later.since(earlier), 1_600))
                .isEqualTo("12.5% of a processor (loop+log 50%, JIT 30%, GC 0%, placement 0%, storage 0%, other 20%)");
    }

    @Test
    void aProcessTimeThatLagsBehindTheThreadsGivesNoNegativeShare() {
        Reading later = new Reading(0, Map.of(Path.of("1"), new ThreadTime("VM Thread", 5)));
        assertThat(later.since(new Reading(0, Map.of()))).isEqualTo(Map.of(Kind.GC, 5L, Kind.OTHER, 0L));
    }
}
