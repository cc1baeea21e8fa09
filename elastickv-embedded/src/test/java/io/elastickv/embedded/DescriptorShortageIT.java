package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.VersionedValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A node whose process can open no more files refuses writes, and recovers by itself when the shortage ends. */
@Timeout(240)
@EnabledOnOs(OS.LINUX)
final class DescriptorShortageIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String INCREMENT = "increment counter";

    /** Small log segments and frequent checkpoints, so that the node soon needs a new file. */
    private static final Map<String, String> SETTINGS = Map.of("shards", "3", "checkpointBytes", "" + (1 << 20));

    @TempDir
    Path directory;

    private final Map<Bytes, Long> acknowledgedVersions = new HashMap<>();
    private int writes;

    @Test
    void aSingleNodeRefusesWritesAndThenRecovers() throws Exception {
        try (ProcessCluster cluster = new ProcessCluster(directory, "192m", SETTINGS, 1)) {
            KeyValueStore store = cluster.client().store();
            ProcessMember member = cluster.member(0);
            warmUp(store, member);

            limitDescriptors(member, 1);
            writeUntilRefused(store, member);
            assertAcknowledgedWritesAreReadable(store);

            limitDescriptors(member, 1_000);
            assertRecovers(store, member);
            cluster.kill(0);
            cluster.start(0);
            cluster.awaitServing();
            assertAcknowledgedWritesAreReadable(store);
        }
    }

    @Test
    void theOtherNodesKeepServingEveryShard() throws Exception {
        try (ProcessCluster cluster = new ProcessCluster(directory, "192m", SETTINGS)) {
            KeyValueStore store = cluster.client().store();
            ProcessMember member = cluster.member(0);
            warmUp(store, member);

            limitDescriptors(member, 1);
            writeUntilRefused(store, member);
            for (int i = 0; i < 150; i++) {
                write(store.withTimeout(PATIENCE));
            }
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(cluster.client().cluster().shards())
                            .noneMatch(shard -> shard.leader().orElse("p0").equals("p0")));

            limitDescriptors(member, 1_000);
            assertRecovers(store, member);
            await().atMost(PATIENCE)
                    .until(() ->
                            cluster.client().cluster().readiness("p0", PATIENCE).isReady());
        }
    }

    /** Runs the code once, because loading a class from a directory needs a descriptor too. */
    private void warmUp(KeyValueStore store, ProcessMember member) {
        for (int i = 0; i < 60; i++) {
            write(store);
        }
        assertAcknowledgedWritesAreReadable(store);
        await().atMost(PATIENCE).until(() -> member.ask(INCREMENT).join().matches("\\d+"));
    }

    private void write(KeyValueStore store) {
        Bytes key = Bytes.utf8("key" + writes++ % 50);
        store.put(key, Bytes.copyOf(new byte[100_000]));
        acknowledgedVersions.put(
                key, store.get(key).map(VersionedValue::version).orElseThrow());
    }

    private void writeUntilRefused(KeyValueStore store, ProcessMember member) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(1)).untilAsserted(() -> {
            try {
                write(store.withTimeout(Duration.ofSeconds(1)));
            } catch (ElastickvException e) {
                // The write that meets the shortage first may end with an unknown outcome.
            }
            assertThat(member.ask(INCREMENT).join()).contains("OverloadedException", "no free file descriptors");
        });
    }

    private void assertRecovers(KeyValueStore store, ProcessMember member) {
        await().atMost(PATIENCE).until(() -> member.ask(INCREMENT).join().matches("\\d+"));
        assertAcknowledgedWritesAreReadable(store);
        for (int i = 0; i < 30; i++) {
            write(store.withTimeout(PATIENCE));
        }
        assertThat(member.output()).contains("ulimit -n").doesNotContain("has stopped serving", "copy it from");
    }

    private void assertAcknowledgedWritesAreReadable(KeyValueStore store) {
        acknowledgedVersions.forEach((key, version) -> assertThat(
                        store.withTimeout(PATIENCE).get(key).orElseThrow().version())
                .isGreaterThanOrEqualTo(version));
    }

    /** Sets the soft limit of the member's process. Files that are already open stay usable. */
    private static void limitDescriptors(ProcessMember member, int limit) throws IOException, InterruptedException {
        Process prlimit = new ProcessBuilder("prlimit", "--pid", "" + member.pid(), "--nofile=" + limit + ":")
                .redirectErrorStream(true)
                .start();
        assertThat(prlimit.getInputStream()).hasContent("");
        assertThat(prlimit.waitFor()).isZero();
    }
}
