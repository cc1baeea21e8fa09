package io.elastickv.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.elastickv.benchmarks.cluster.BenchmarkCluster;
import io.elastickv.benchmarks.cluster.OtherBuild;
import io.elastickv.benchmarks.measure.Turns;
import io.elastickv.benchmarks.service.ComparisonRun;
import io.elastickv.benchmarks.service.ContentionRun;
import io.elastickv.benchmarks.storage.StorageRow;
import io.elastickv.embedded.StorageEngine;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a small version of every benchmark to check that it works. The speed is not checked. */
@Timeout(240)
@Tag("extended")
class BenchmarkIT {

    private static final BenchmarkCluster.Settings SETTINGS = new BenchmarkCluster.Settings(3, StorageEngine.OFF_HEAP);

    @TempDir
    private Path directory;

    @Test
    void putsAndGetsThroughLeadersAndAnyNode() throws Exception {
        ThroughputRun run = new ThroughputRun(
                List.of(ThroughputRun.Kind.values()),
                List.of(8),
                List.of(ThroughputRun.Via.values()),
                Duration.ZERO,
                Duration.ofSeconds(1),
                1_000,
                100);
        assertThat(run.run(SETTINGS, directory)).isZero();
    }

    @Test
    void theOverloadBenchmarkPrintsARowForEachKindOfCall() {
        StringWriter output = new StringWriter();
        int exitCode = BenchmarkMain.commandLine(new BenchmarkMain())
                .setOut(new PrintWriter(output))
                .execute("overload", "--loads", "1", "--warmup", "1", "--seconds", "1");
        assertThat(exitCode).isZero();
        assertThat(output.toString()).contains("| put |", "| merge |", "| transaction |");
    }

    @Test
    void aBuildIsComparedWithTheOneInAJar() throws Exception {
        try (OtherBuild other = new OtherBuild(Path.of("target/elastickv-benchmarks.jar"))) {
            ComparisonRun run = new ComparisonRun(new Turns(Duration.ZERO, Duration.ofMillis(300), 1), 1_000, 100, 8);
            assertThat(run.run("of two builds", SETTINGS, SETTINGS.with(other), directory))
                    .isZero();
        }
    }

    @Test
    void noCallFailsUnderContention() throws Exception {
        Turns turns = new Turns(Duration.ZERO, Duration.ofMillis(200), 1);
        assertThat(new ContentionRun(turns, 1_000, 100, 8, null).run(List.of(), SETTINGS, directory))
                .isZero();
    }

    @Test
    void theStorageTableHasAFigureInEveryRowForBothEngines() {
        List<String> rows = tableRows("storage --sizes 2000 --rounds 1 --sample-millis 20 --no-warmup");
        assertThat(rows).hasSameSizeAs(StorageRow.values()).allMatch(row -> row.matches(".*( -?[\\d,.]+ \\|){2}"));
    }

    @Test
    void theStorageTableDividesTheLastSizeByTheFirst() {
        assertThat(tableRows("storage --sizes 1000,8000 --engines heap --rows checkpoint-size --rounds 1 --no-warmup"))
                .singleElement()
                .satisfies(row -> {
                    String[] cells = row.split("\\|");
                    assertThat(Double.parseDouble(cells[5]))
                            .isCloseTo(Double.parseDouble(cells[4]) / Double.parseDouble(cells[3]), within(0.02));
                });
    }

    @Test
    void everyScenarioOfTheStorageLimitsReportsFigures() {
        List<String> rows = tableRows("storage-limits --percent 1 --settle 0");
        assertThat(rows).allMatch(row -> row.matches(".* -?[\\d,.]+ \\|"));
        assertThat(String.join("\n", rows))
                .contains("one slot of 4,700 keys", "after one overwrite", "Merging one slot", "Restart after");
    }

    @Test
    void theOptionsOfTheNodesApplyToARun() {
        tableRows(
                "--durability memory --loops 2 --checkpoint-bytes 1000000 --keys 100 --ops put --via random --outstanding 8 --warmup 0 --seconds 1");

        assertThat(tableRows("storage-limits --storage heap --scenarios delete --percent 1 --settle 0"))
                .anyMatch(row -> row.contains("Live heap"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"hot-key", "hot-queue", "hot-lock", "tail --megabytes 1"})
    void noCallFailsInAScenarioWithProcesses(String scenario) {
        tableRows("elastic " + scenario + " --load 8 --seconds 1 --settle 1 --rounds 1");
    }

    @Test
    void setIsComparedWithAReplicatedRedis() {
        assertThat(tableRows("redis --replicated --rounds 1 --millis 100 --warmup-passes 1"))
                .singleElement()
                .asString()
                .matches("\\| SET of random keys( \\| [\\d,.]+ \\(.*\\)){3} \\|");
    }

    /** Runs a command and returns the rows of its table without the header. */
    private List<String> tableRows(String command) {
        StringWriter out = new StringWriter();
        String[] arguments = Stream.concat(Stream.of(command.split(" ")), Stream.of("--data", directory.toString()))
                .toArray(String[]::new);
        assertThat(BenchmarkMain.commandLine(new BenchmarkMain())
                        .setOut(new PrintWriter(out))
                        .execute(arguments))
                .isZero();
        assertThat(directory).isEmptyDirectory();
        return out.toString()
                .lines()
                .filter(line -> line.startsWith("|"))
                .skip(2)
                .toList();
    }
}
