package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.meeting.ChildJvm;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a crowded heap, ZGC may have no room for the medium page that an array of more than 256 KiB needs. */
@Tag("ci")
class MediumPagesIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int SHARDS = 2;
    private static final String RECORDING = "allocations.jfr";

    @TempDir
    Path directory;

    @Test
    void theNetworkAndBackupsNeedNoMediumPages() throws Exception {
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(ChildJvm.command(
                        "-Xmx256m",
                        "-XX:-UseSerialGC",
                        "-XX:+UseZGC",
                        getClass().getName(),
                        directory.toString()))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES))
                    .as(Files.readString(output))
                    .isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }

        List<RecordedEvent> allocations = RecordingFile.readAllEvents(directory.resolve(RECORDING));
        assertThat(allocations).isNotEmpty();
        assertThat(allocations.stream()
                        .filter(allocation -> allocation.getLong("allocationSize") > 256 << 10)
                        .map(MediumPagesIT::callersOf)
                        .filter(callers -> callers.matches(".*\\.internal\\.(transport|backup)\\..*"))
                        .distinct())
                .isEmpty();
    }

    private static String callersOf(RecordedEvent allocation) {
        return allocation.getStackTrace().getFrames().stream()
                .limit(6)
                .map(frame -> frame.getMethod().getType().getName())
                .collect(Collectors.joining(" "));
    }

    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        Map<Long, Bytes> entries = LongStream.range(0, 1_000)
                .boxed()
                .collect(Collectors.toMap(key -> key, _ -> Bytes.copyOf(new byte[4_000])));
        try (LocalCluster cluster = LocalCluster.builder()
                        .nodes(3)
                        .shards(SHARDS)
                        .storage(StorageEngine.HEAP)
                        .requestTimeout(PATIENCE)
                        .customize((_, builder) -> builder.checkpoints(1 << 20, 64 << 20))
                        .startAndAwaitReady();
                Recording recording = new Recording()) {
            recording.enable("jdk.ObjectAllocationOutsideTLAB").withStackTrace();
            recording.start();
            var writer =
                    cluster.node(0).map("pages", Codecs.int64(), Codecs.bytes()).async();
            entries.keySet().stream()
                    .map(key -> writer.put(key, entries.get(key)))
                    .toList()
                    .forEach(CompletableFuture::join);
            cluster.node(0).backups().exportTo(directory.resolve("backup"), PATIENCE, _ -> {});
            // The entries of one slot share a file of the snapshot.
            IntStream.range(0, 20)
                    .forEach(i -> cluster.store(0).put(Bytes.utf8("{slot}" + i), Bytes.copyOf(new byte[50_000])));
            restartFromSnapshots(cluster, () -> writer.putAll(entries).join());

            HeapAccount crowd = HeapAccount.open(HeapUse.REPLIES, Long.MAX_VALUE);
            crowd.add(HeapBudget.HEAP_BYTES);
            for (int i = 0; i < 3; i++) {
                var pages = cluster.node(i).map("pages", Codecs.int64(), Codecs.bytes());
                assertThat(pages.getAll(entries.keySet())).isEqualTo(entries);
            }
            Reference.reachabilityFence(crowd);
            recording.dump(directory.resolve(RECORDING));
        }
        System.exit(0);
    }

    /** Stops a node until the other nodes have discarded the log entries that the node needs. */
    private static void restartFromSnapshots(LocalCluster cluster, Runnable write) {
        var shards = NodeInspection.shards(cluster.node(2));
        long lastIndex = IntStream.range(0, SHARDS)
                .mapToLong(shard -> shards.get(shard).group().status().lastIndex())
                .max()
                .orElseThrow();
        cluster.stop(2);
        await().atMost(PATIENCE).until(() -> {
            write.run();
            return cluster.running().stream()
                    .allMatch(node -> IntStream.range(0, SHARDS)
                            .allMatch(shard -> NodeInspection.firstIndex(node, shard) > lastIndex + 100));
        });
        ElastickvNode restarted = cluster.restart(2);
        await().atMost(PATIENCE).until(() -> restarted.metrics().snapshotsInstalled() >= SHARDS);
    }
}
