package io.elastickv.jgroupsraft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members whose files were damaged or deleted while the members were stopped. */
final class LostFilesIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Bytes KEY = Bytes.utf8("key");

    private static Bytes value(String text) {
        return Bytes.utf8("precious " + text);
    }

    private static void awaitLocalValue(LocalCluster cluster, int member, Bytes expected) {
        await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(ElastickvException.class)
                .untilAsserted(() -> assertThat(cluster.store(member).get(KEY, ReadConsistency.local()))
                        .hasValueSatisfying(entry -> assertThat(entry.value()).isEqualTo(expected)));
    }

    /** Waits until the member can lead, which shows that the member votes and counts again. */
    private static void makeLeader(LocalCluster cluster, int member) {
        await().atMost(PATIENCE).ignoreExceptions().until(() -> {
            cluster.node(member).admin().transferLeadership(0, LocalCluster.nameOf(member), Duration.ofSeconds(5));
            return cluster.awaitLeaderOf(0) == member;
        });
    }

    private static void assertRefusesRequests(KeyValueStore store) {
        KeyValueStore impatient = store.withTimeout(Duration.ofSeconds(2));
        assertThatThrownBy(() -> impatient.get(KEY)).isInstanceOf(ElastickvException.class);
    }

    @Test
    void aMemberWithADamagedLogRefusesToStartAndRejoinsWithAnEmptyDirectory() throws IOException {
        try (LocalCluster cluster = JGroupsTestEngine.cluster().startAndAwaitReady()) {
            int victim = (cluster.awaitLeaderOf(0) + 1) % 3;
            cluster.store(0).put(KEY, value("1"));
            awaitLocalValue(cluster, victim, value("1"));
            cluster.stop(victim);
            Path segment =
                    list(cluster.directoryOf(victim).resolve("wal"), ".wal").get(0);
            Files.writeString(
                    segment, Files.readString(segment, ISO_8859_1).replace("precious", "previous"), ISO_8859_1);

            assertThatThrownBy(() -> cluster.restart(victim))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining(segment.toString());
            cluster.wipe(victim);
            cluster.restart(victim);

            makeLeader(cluster, victim);
            assertThat(cluster.store(victim).get(KEY).orElseThrow().value()).isEqualTo(value("1"));
        }
    }

    @Test
    @Tag("ci")
    void anEmptyMemberDoesNotHelpAnOutdatedMemberToLoseAWrite() {
        try (LocalCluster cluster = JGroupsTestEngine.cluster().startAndAwaitReady()) {
            cluster.store(0).put(KEY, value("old"));
            cluster.stop(2);
            cluster.store(0).withTimeout(PATIENCE).put(KEY, value("new"));
            cluster.stop(0);
            cluster.stop(1);
            cluster.wipe(1);

            cluster.restart(1);
            cluster.restart(2);
            assertRefusesRequests(cluster.store(1));
            assertRefusesRequests(cluster.store(2));

            cluster.restart(0);
            awaitLocalValue(cluster, 1, value("new"));
            awaitLocalValue(cluster, 2, value("new"));
        }
    }

    @Test
    @Tag("extended")
    void twoEmptyMembersDoNotFoundAnEmptyCluster() {
        try (LocalCluster cluster = JGroupsTestEngine.cluster().startAndAwaitReady()) {
            cluster.store(0).put(KEY, value("1"));
            awaitLocalValue(cluster, 2, value("1"));
            for (int member = 0; member < 3; member++) {
                cluster.stop(member);
            }
            for (int member = 0; member < 2; member++) {
                cluster.wipe(member);
                cluster.restart(member);
            }
            assertRefusesRequests(cluster.store(0));

            cluster.restart(2);
            assertRefusesRequests(cluster.store(0));
            assertRefusesRequests(cluster.store(2));
        }
    }

    @Test
    @Tag("extended")
    void everyMemberInTurnLosesItsDirectoryAndIsRebuiltFromASnapshot() {
        try (LocalCluster cluster = JGroupsTestEngine.cluster()
                .customize((i, builder) -> builder.checkpoints(32 << 10, 1 << 20))
                .startAndAwaitReady()) {
            for (int member = 0; member < 3; member++) {
                writeUntilCompacted(cluster, member);
                cluster.store(member).put(KEY, value("before " + member));
                cluster.stop(member);
                cluster.wipe(member);
                cluster.restart(member);

                awaitLocalValue(cluster, member, value("before " + member));
                makeLeader(cluster, member);
                assertThat(cluster.node(member).metrics().snapshotsInstalled()).isPositive();
            }
        }
    }

    @Test
    @Tag("extended")
    void aFollowerThatIsRestoredFromAnOlderCopyOfItsDirectoryCatchesUp(@TempDir Path copy) throws IOException {
        try (LocalCluster cluster = JGroupsTestEngine.cluster().startAndAwaitReady()) {
            int leader = cluster.awaitLeaderOf(0);
            int victim = (leader + 1) % 3;
            cluster.store(leader).put(KEY, value("old"));
            awaitLocalValue(cluster, victim, value("old"));
            cluster.stop(victim);
            copy(cluster.directoryOf(victim), copy.resolve("data"));
            cluster.restart(victim);
            cluster.store(leader).put(KEY, value("new"));
            awaitLocalValue(cluster, victim, value("new"));
            cluster.crash(victim);
            cluster.wipe(victim);
            copy(copy.resolve("data"), cluster.directoryOf(victim));

            cluster.restart(victim);

            awaitLocalValue(cluster, victim, value("new"));
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    /** Writes until every member has written several more checkpoints, after which the log has been compacted. */
    private static void writeUntilCompacted(LocalCluster cluster, int through) {
        List<ElastickvNode> nodes = cluster.running();
        long wanted = nodes.stream()
                        .mapToLong(node -> node.metrics().checkpointsWritten())
                        .max()
                        .orElseThrow()
                + 4;
        await().atMost(PATIENCE).until(() -> {
            cluster.store(through).put(Bytes.utf8("filler"), Bytes.copyOf(new byte[20_000]));
            return nodes.stream().allMatch(node -> node.metrics().checkpointsWritten() >= wanted);
        });
    }

    private static List<Path> list(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }
}
