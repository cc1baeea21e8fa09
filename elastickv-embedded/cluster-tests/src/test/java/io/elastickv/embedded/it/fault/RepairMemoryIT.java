package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.MemoryCgroups;
import io.elastickv.embedded.ProcessCluster;
import io.elastickv.embedded.ProcessMember;
import io.elastickv.embedded.PutLoad;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replicas are only placed on nodes that have the memory for them. */
@Tag("alone")
@Tag("ci")
class RepairMemoryIT {

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final long MIB = 1 << 20;
    private static final Bytes VALUE = Bytes.copyOf(new byte[16_000]);
    private static final String WARNING = "stays under-replicated because there is not enough free memory";

    @TempDir
    Path directory;

    @Test
    void survivorsInContainersStayBelowTheirLimitUntilANodeWithRoomJoins() {
        long limit = 320 * MIB;
        Map<String, String> settings = Map.of("storage", "OFF_HEAP", "replaceAfterMillis", "5000");
        try (MemoryCgroups containers = new MemoryCgroups(limit, limit, limit, limit, 2 * limit);
                ProcessCluster cluster = new ProcessCluster(directory, "64m", settings, 4, containers)) {
            KeyValueStore store = cluster.client().store().withTimeout(PATIENCE);
            int written = 0;
            while (written < limit / VALUE.length()
                    && IntStream.range(0, 4).allMatch(i -> containers.usedBytes(i) < 0.8 * limit)) {
                written = fill(store, written, 16);
            }
            cluster.kill(3);
            awaitWarningOrRepair(cluster);
            for (int i = 0; i < 3; i++) {
                assertThat(cluster.member(i).isAlive())
                        .as("member %d is alive", i)
                        .isTrue();
                assertThat(containers.usedBytes(i)).isLessThan((long) (0.85 * limit));
            }
            assertThat(output(cluster)).contains(WARNING);
            fill(store, 0, 16);

            ProcessMember spare = cluster.launchToJoin(4);
            try {
                await().atMost(PATIENCE).until(() -> isRepaired(cluster));
                assertThat(store.getAll(List.of(PutLoad.entry(0), PutLoad.entry(written - 1)))
                                .values())
                        .hasSize(2);
            } finally {
                spare.kill();
                spare.awaitEnd();
            }
        }
    }

    @Test
    void fullHeapsRefuseReplicasUntilDataIsDeleted() {
        // Each node may hold 44 MiB of data, and gets three shards of 12 MiB.
        Map<String, String> settings = Map.of("memoryLimit", "" + 128 * MIB, "replaceAfterMillis", "5000");
        try (ProcessCluster cluster = new ProcessCluster(directory, "192m", settings, 4)) {
            KeyValueStore store = cluster.client().store().withTimeout(PATIENCE);
            int written = 0;
            while (written < 48 * MIB / VALUE.length()) {
                written = fill(store, written, 16);
            }
            ClusterAdmin admin = cluster.client().admin();
            assertThat(cluster.client().cluster().shards().get(0).replicas()).doesNotContain("p3");
            assertThatThrownBy(() -> admin.addReplica(0, "p3", PATIENCE))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("not enough free memory: node p3 needs");
            // The move should be rejected before it starts. That rejection depends on the nodes' memory reports, which
            // may not include the last writes yet. With outdated reports, the move starts and is then undone. Retry
            // until the move is rejected without starting.
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> admin.moveReplica(0, "p1", "p3", PATIENCE))
                            .isInstanceOf(InvalidRequestException.class)
                            .hasMessageContaining("not enough free memory: node p3 needs"));

            cluster.kill(3);
            awaitWarningOrRepair(cluster);
            assertThat(output(cluster)).contains(WARNING).doesNotContain("is full");
            assertThat(isRepaired(cluster)).isFalse();

            for (int first = written / 2; first < written; first += 16) {
                IntStream.range(first, first + 16)
                        .mapToObj(i -> store.async().delete(PutLoad.entry(i)).toCompletableFuture())
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            await().atMost(PATIENCE).until(() -> isRepaired(cluster));
            assertThat(output(cluster)).doesNotContain("is full");
        }
    }

    /** Writes {@code count} values at once and returns the number of the next key. */
    private static int fill(KeyValueStore store, int first, int count) {
        IntStream.range(first, first + count)
                .mapToObj(i -> store.async().put(PutLoad.entry(i), VALUE).toCompletableFuture())
                .toList()
                .forEach(CompletableFuture::join);
        return first + count;
    }

    private static void awaitWarningOrRepair(ProcessCluster cluster) {
        await().atMost(PATIENCE)
                .until(() -> output(cluster).contains(WARNING)
                        || isRepaired(cluster)
                        || IntStream.range(0, 3)
                                .anyMatch(i -> !cluster.member(i).isAlive()));
    }

    private static boolean isRepaired(ProcessCluster cluster) {
        return cluster.client().cluster().shards().stream()
                .allMatch(shard ->
                        shard.replicas().size() == 3 && !shard.replicas().contains("p3"));
    }

    private static String output(ProcessCluster cluster) {
        return IntStream.range(0, 3).mapToObj(i -> cluster.member(i).output()).collect(Collectors.joining());
    }
}
