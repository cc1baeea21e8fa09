package io.elastickv.jgroupsraft.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.jgroupsraft.JGroupsTestEngine;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs two nodes in one JVM with a small heap. Each node stores four times as much data as fits in that heap. */
@Tag("ci")
public class SmallHeapTest {

    private static final int HEAP_MIB = 96;
    private static final int VALUE_BYTES = 128 << 10;
    private static final int KEYS = 4 * HEAP_MIB * ((1 << 20) / VALUE_BYTES);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Test
    void checkpointsSnapshotsAndRestartsDoNotNeedTheHeap(@TempDir Path directory) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> flag.startsWith("--sun-") || flag.startsWith("--enable-"))
                .forEach(command::add);
        command.addAll(List.of(
                "-Xmx" + HEAP_MIB + "m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                SmallHeapTest.class.getName(),
                directory.resolve("data").toString()));
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean passed = process.waitFor(5, TimeUnit.MINUTES) && process.exitValue() == 0;
            assertThat(passed).as(Files.readString(output)).isTrue();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Runs in the JVM with the small heap. The only argument is the directory for the nodes' data. */
    public static void main(String[] args) {
        try (LocalCluster cluster = JGroupsTestEngine.cluster()
                .nodes(1)
                .directory(Path.of(args[0]))
                .storage(StorageEngine.OFF_HEAP)
                .requestTimeout(PATIENCE)
                .startAndAwaitReady()) {
            for (int i = 0; i < KEYS; i++) {
                cluster.store(0).put(key(i), value(i));
            }
            try (ElastickvNode joined = cluster.startJoining("n1")) {
                joined.awaitReady(PATIENCE);
                verify(joined);
                assertThat(joined.metrics().snapshotsInstalled()).isPositive();
            }
            cluster.stop(0);
            cluster.restart(0).awaitReady(PATIENCE);
            verify(cluster.node(0));
        }
    }

    private static void verify(ElastickvNode node) {
        assertThat(node.store().size()).isEqualTo(KEYS);
        for (int i = 0; i < KEYS; i++) {
            Bytes stored = node.store()
                    .get(key(i), ReadConsistency.local())
                    .orElseThrow()
                    .value();
            assertThat(stored.equals(value(i))).as("value %d is intact", i).isTrue();
        }
    }

    private static Bytes key(int number) {
        return Bytes.utf8("key-" + number);
    }

    private static Bytes value(int number) {
        byte[] bytes = new byte[VALUE_BYTES];
        new SplittableRandom(number).nextBytes(bytes);
        return Bytes.copyOf(bytes);
    }
}
