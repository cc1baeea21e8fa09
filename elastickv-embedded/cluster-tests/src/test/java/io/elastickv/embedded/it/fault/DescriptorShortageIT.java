package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.ExternalPrograms;
import io.elastickv.embedded.ProcessCluster;
import io.elastickv.embedded.ProcessMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A node whose process can open no more files refuses writes, and recovers by itself when the shortage ends. */
@Timeout(240)
@EnabledOnOs(OS.LINUX)
@Tag("ci")
final class DescriptorShortageIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String INCREMENT = "increment counter";

    /** Small log segments and frequent checkpoints, so that the node soon needs a new file. */
    private static final Map<String, String> SETTINGS =
            Map.of("shards", "3", "checkpointBytes", "" + (1 << 20), "loadClasses", "true");

    @TempDir
    Path directory;

    private final Map<Bytes, Long> acknowledgedVersions = new HashMap<>();
    private int writes;

    @BeforeEach
    void assumePrlimit() {
        ExternalPrograms.assumeInstalled("prlimit");
    }

    @Test
    @BuiltInEngineOnly("needs a leader that serves reads while its log waits for a descriptor")
    void aSingleNodeRefusesWritesAndThenRecovers() throws Exception {
        try (ProcessCluster cluster = new ProcessCluster(directory, "192m", SETTINGS, 1)) {
            KeyValueStore store = cluster.client().store().withTimeout(PATIENCE);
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
            KeyValueStore store = cluster.client().store().withTimeout(PATIENCE);
            ProcessMember member = cluster.member(0);
            warmUp(store, member);

            limitDescriptors(member, 1);
            writeUntilRefused(store, member);
            for (int i = 0; i < 150; i++) {
                write(store);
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

    @Test
    @BuiltInEngineOnly("needs a split")
    void theMemoryLimitHoldsWhileASplitWaitsForADescriptor() throws Exception {
        Map<String, String> settings = Map.of("shards", "4", "memoryLimit", "" + (88L << 20), "loadClasses", "true");
        try (ProcessCluster cluster = new ProcessCluster(directory, "256m", settings, 1)) {
            KeyValueStore store = cluster.client().store().withTimeout(PATIENCE);
            ClusterAdmin admin = cluster.client().admin();
            ProcessMember member = cluster.member(0);
            admin.setAutomation(Automation.REPAIRS, PATIENCE);
            write(store);

            limitDescriptors(member, 1);
            try {
                admin.splitShard(0, 2_000, Duration.ofSeconds(3));
            } catch (UnavailableException e) {
                // The split may or may not be reported as complete before the node has recorded its new replica.
            }
            // Wait until the node reports that it cannot write its replica list or its version file. The node's control
            // thread is blocked while it waits to write that file.
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(member.output()).contains(".tmp and refuses writes"));
            assertFillsUp(store);
        }
    }

    /** Writes up to twice the node's capacity, and expects a refusal because the node is full. */
    private static void assertFillsUp(KeyValueStore store) {
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 400; i++) {
                        store.put(Bytes.utf8("filler" + i), Bytes.copyOf(new byte[100_000]));
                    }
                })
                .isInstanceOf(OverloadedException.class)
                .hasMessageContaining("is full");
    }

    /**
     * Runs the test code once before the file descriptors run out. Later, the test classes could not be loaded, because
     * loading a class from a directory needs a descriptor.
     */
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
                // The first write that runs into the shortage of file descriptors may end with an unknown outcome.
            }
            assertThat(member.ask(INCREMENT).join()).contains("OverloadedException", "no free file descriptors");
        });
    }

    private void assertRecovers(KeyValueStore store, ProcessMember member) {
        await().atMost(PATIENCE).until(() -> member.ask(INCREMENT).join().matches("\\d+"));
        assertAcknowledgedWritesAreReadable(store);
        for (int i = 0; i < 30; i++) {
            write(store);
        }
        assertThat(member.output()).contains("ulimit -n").doesNotContain("has stopped serving", "copy it from");
    }

    private void assertAcknowledgedWritesAreReadable(KeyValueStore store) {
        acknowledgedVersions.forEach((key, version) ->
                assertThat(store.get(key).orElseThrow().version()).isGreaterThanOrEqualTo(version));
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
