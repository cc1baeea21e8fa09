package io.elastickv.embedded.it.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Limits;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.DisposableProcesses;
import io.elastickv.embedded.ProcessMember;
import io.elastickv.embedded.ValueBurst;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests shipping and restoring the log in processes with a small heap. */
@Tag("extended")
@Timeout(600)
final class SmallFounderIT {
    @TempDir
    Path root;

    @Test
    void theLargestValuesAreShippedAndRestored() throws IOException {
        try (DisposableProcesses instances = processes("256m")) {
            for (int round = 0; round < 2; round++) {
                ProcessMember only = instances.start();
                only.awaitServing();
                for (int i = 0; i < 5; i++) {
                    assertThat(only.ask("burst " + i + "- 1 " + Limits.MAX_VALUE_BYTES)
                                    .join())
                            .isEqualTo("" + ValueBurst.WRITTEN);
                }
                instances.terminate(only);
                instances.awaitHandOvers();
                assertThat(only.output()).doesNotContain("OutOfMemoryError");
            }
        }
    }

    /** The founder replays the log twice, and each time waits until the memory has been short for 10 seconds. */
    @ParameterizedTest
    @CsvSource({"128, 500000", "256, 16777216"})
    void aShardThatDoesNotFitFailsTheFounderAndRemainsForALargerInstance(int heapMebibytes, int valueBytes)
            throws IOException {
        int keys = (heapMebibytes << 20) / valueBytes;
        try (DisposableCluster cluster = new DisposableCluster(
                        root.resolve("large"),
                        builder -> builder.shards(1).requestTimeout(PATIENCE).handOverTimeout(PATIENCE));
                DisposableProcesses instances = processes(heapMebibytes + "m")) {
            ElastickvNode first = cluster.startReady(1).get(0);
            first.admin().setAutomation(Automation.OFF, PATIENCE);
            Bytes value = Bytes.copyOf(new byte[valueBytes]);
            IntStream.range(0, keys).forEach(i -> first.store().put(Bytes.utf8("k" + i), value));
            cluster.stop(List.of(first));

            ProcessMember small = instances.start();
            small.awaitExit(Duration.ofMinutes(4));
            assertThat(small.output())
                    .contains("does not fit into one instance")
                    .doesNotContain("OutOfMemoryError");

            ElastickvNode large = cluster.startReady(1).get(0);
            assertThat(large.store().size()).isEqualTo(keys);
            assertThat(large.statistics().acceptedLosses()).isZero();
        }
    }

    /** A heap of 128 MiB holds 47 MB of data. */
    @Test
    void dataOfTwiceTheCapacityOfAnInstanceSurvivesStopsOfAllInstances() throws IOException {
        List<String> keys = IntStream.range(0, 1_000).mapToObj(i -> "k" + i).toList();
        try (DisposableCluster cluster = new DisposableCluster(
                        root.resolve("large"),
                        builder -> builder.shards(16).requestTimeout(PATIENCE).handOverTimeout(PATIENCE));
                DisposableProcesses instances = processes("128m")) {
            ElastickvNode first = cluster.startReady(1).get(0);
            Bytes value = Bytes.copyOf(new byte[100_000]);
            keys.forEach(key -> first.store().put(Bytes.utf8(key), value));
            cluster.stop(List.of(first));

            ProcessMember alone = instances.start();
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(instances.log(alone)).contains("cannot rebuild"));
            assertThat(keys.stream()
                            .map(key -> alone.ask("increment " + key).join())
                            .filter(answer -> answer.contains("no answer"))
                            .findFirst())
                    .get()
                    .asString()
                    .contains("more instances");
            stopAll(instances);

            for (int round = 0; round < 2; round++) {
                List<ProcessMember> all =
                        Stream.generate(instances::start).limit(4).toList();
                all.forEach(ProcessMember::awaitServing);
                for (int from = 0; from < keys.size(); from += 20) {
                    assertThat(all.get(0)
                                    .ask("disposable missing " + String.join(" ", keys.subList(from, from + 20)))
                                    .join())
                            .isEqualTo("[]");
                }
                instances.assertNoLoss();
                stopAll(instances);
            }
        }
    }

    private static void stopAll(DisposableProcesses instances) {
        List<ProcessMember> all = instances.running();
        all.forEach(instances::terminate);
        instances.awaitHandOvers();
        all.forEach(member -> assertThat(instances.log(member)).doesNotContain("OutOfMemoryError"));
    }

    private DisposableProcesses processes(String heap) throws IOException {
        return new DisposableProcesses(
                root, heap, Map.of("meetingPlace", root.resolve("large/meeting").toString()));
    }
}
