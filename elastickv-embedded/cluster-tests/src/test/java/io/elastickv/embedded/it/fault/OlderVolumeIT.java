package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.SavedStates;
import io.elastickv.embedded.internal.files.FileTrees;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restores the volumes of nodes from snapshots, while the meeting place keeps the later writes. */
@Tag("ci")
@Timeout(240)
final class OlderVolumeIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes COUNTER = Bytes.utf8("counter");

    @TempDir
    private Path root;

    private String place = "meeting";
    private volatile boolean down;

    private MeetingPlace meetingPlace() {
        MeetingPlace real = MeetingPlace.directory(root.resolve(place));
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (down && method.getName().equals("compareAndSet")) {
                throw new IOException("the meeting place is down");
            }
            try {
                return method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return (MeetingPlace)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {MeetingPlace.class}, handler);
    }

    private LocalCluster start(int nodes, MeetingPlaceWait wait) {
        return LocalCluster.builder()
                .nodes(nodes)
                .shards(2)
                .drivesPlacement()
                .requestTimeout(PATIENCE)
                .customize((i, builder) -> builder.meetingPlace(meetingPlace()).waitForMeetingPlace(wait))
                .startAndAwaitReady();
    }

    @ParameterizedTest
    @CsvSource({"1, ALWAYS", "1, NEVER", "3, ALWAYS"})
    void olderVolumesAreRefusedUntilTheMeetingPlaceIsReplaced(int nodes, MeetingPlaceWait wait) throws IOException {
        try (LocalCluster cluster = start(nodes, wait)) {
            rollBack(cluster, 50);

            await().atMost(PATIENCE)
                    .until(() ->
                            cluster.running().stream().anyMatch(node -> isRefused(node, "elastickv export-saved")));
            if (nodes == 1) {
                assertThatThrownBy(() -> cluster.store(0).get(COUNTER)).isInstanceOf(ElastickvException.class);
            }
            stopAll(cluster);
            assertThat(savedCounter()).isEqualTo(51);

            place = "new";
            restartAll(cluster);
            cluster.awaitReady();
            assertThat(cluster.store(0).increment(COUNTER, 1)).isEqualTo(2);
            DisposableCluster.awaitShipped(cluster.node(0));
        }
    }

    /** The only member ships a write while it syncs the write, so a power failure can leave the same files. */
    @Test
    void aVolumeThatLacksOnlyTheLastBatchIsAccepted() throws IOException {
        try (LocalCluster cluster = start(1, MeetingPlaceWait.ALWAYS)) {
            rollBack(cluster, 1);
            cluster.awaitReady();
            assertThat(cluster.store(0).increment(COUNTER, 1)).isEqualTo(2);
        }
    }

    @Test
    void theLogFollowsAnOlderVolumeThatHasTakenWritesWhileTheMeetingPlaceWasDown() throws IOException {
        try (LocalCluster cluster = start(1, MeetingPlaceWait.NEVER)) {
            cluster.store(0).increment(COUNTER, 1);
            DisposableCluster.awaitShipped(cluster.node(0));
            cluster.stop(0);
            copy(cluster.directoryOf(0), root.resolve("snapshot"));
            cluster.restart(0);
            incrementEachShard(cluster, 20);
            DisposableCluster.awaitShipped(cluster.node(0));
            cluster.stop(0);
            cluster.wipe(0);
            copy(root.resolve("snapshot"), cluster.directoryOf(0));
            down = true;
            cluster.restart(0);
            cluster.store(0).increment(COUNTER, 1_000);
            incrementEachShard(cluster, 50);
            down = false;

            DisposableCluster.awaitShipped(cluster.node(0));
            assertThat(savedCounter()).isEqualTo(1_051);
        }
    }

    private static void incrementEachShard(LocalCluster cluster, int times) {
        Bytes other = Stream.iterate(0, i -> i + 1)
                .map(i -> Bytes.utf8("key" + i))
                .filter(key -> cluster.shardOf(key) != cluster.shardOf(COUNTER))
                .findFirst()
                .orElseThrow();
        for (int i = 0; i < times; i++) {
            cluster.store(0).increment(COUNTER, 1);
            cluster.store(0).increment(other, 1);
        }
    }

    private long savedCounter() throws IOException {
        Path saved = root.resolve("saved");
        SavedStates.in(MeetingPlace.directory(root.resolve(place))).exportTo(saved);
        try (LocalCluster next = LocalCluster.builder().nodes(1).startAndAwaitReady()) {
            next.node(0).backups().importFrom(saved, ImportMode.INTO_EMPTY, PATIENCE);
            return next.store(0).increment(COUNTER, 0);
        }
    }

    @Test
    void aNodeIsNotRefusedAfterARestart() {
        try (LocalCluster cluster = start(1, MeetingPlaceWait.ALWAYS)) {
            for (int i = 1; i <= 3; i++) {
                assertThat(cluster.store(0).increment(COUNTER, 1)).isEqualTo(i);
                cluster.crash(0);
                cluster.restart(0);
            }
        }
    }

    @Test
    void aNodeServesAfterARestartAlthoughItsMeetingPlaceIsDown() {
        try (LocalCluster cluster = start(1, MeetingPlaceWait.NEVER)) {
            cluster.store(0).increment(COUNTER, 1);
            cluster.stop(0);
            down = true;
            cluster.restart(0);
            assertThat(cluster.store(0).increment(COUNTER, 1)).isEqualTo(2);
        }
    }

    @Test
    void aDrainedNodeIsRefusedOnAnyOfItsOldVolumes() {
        try (LocalCluster cluster = start(4, MeetingPlaceWait.NEVER)) {
            cluster.stop(3);
            copy(cluster.directoryOf(3), root.resolve("snapshot"));
            cluster.restart(3);
            cluster.awaitReady();
            cluster.node(0).admin().drainNode(LocalCluster.nameOf(3), PATIENCE);
            cluster.stop(3);
            Throwable refusal = catchThrowable(() -> cluster.restart(3));
            if (refusal == null) {
                // The node has stopped before it learned of its removal, and learns of it from the members.
                await().atMost(PATIENCE).until(() -> isRefused(cluster.node(3), "was drained before this start"));
                cluster.stop(3);
            } else {
                assertThat(refusal).hasMessageContaining("drained");
            }

            cluster.wipe(3);
            copy(root.resolve("snapshot"), cluster.directoryOf(3));
            ElastickvNode returned = cluster.restart(3);
            await().atMost(PATIENCE).until(() -> isRefused(returned, "was drained before this start"));
        }
    }

    /** Copies the volumes when the counter is 1, increments the counter further, and restarts on the copies. */
    private void rollBack(LocalCluster cluster, int laterWrites) throws IOException {
        cluster.running().forEach(node -> node.members().local());
        cluster.store(0).increment(COUNTER, 1);
        DisposableCluster.awaitShipped(cluster.node(0));
        for (int i = 0; i < cluster.size(); i++) {
            copy(cluster.directoryOf(i), root.resolve("snapshot" + i));
        }
        for (int i = 0; i < laterWrites; i++) {
            cluster.store(0).increment(COUNTER, 1);
        }
        DisposableCluster.awaitShipped(cluster.node(0));
        down = true; // A stop would ship further entries.
        stopAll(cluster);
        down = false;
        for (int i = 0; i < cluster.size(); i++) {
            cluster.wipe(i);
            copy(root.resolve("snapshot" + i), cluster.directoryOf(i));
        }
        restartAll(cluster);
    }

    private static boolean isRefused(ElastickvNode node, String reason) {
        Throwable problem = catchThrowable(() -> node.awaitReady(Duration.ofMillis(50)));
        return problem != null && problem.getMessage().contains(reason);
    }

    private static void stopAll(LocalCluster cluster) {
        for (int i = 0; i < cluster.size(); i++) {
            cluster.stop(i);
        }
    }

    private static void restartAll(LocalCluster cluster) {
        for (int i = 0; i < cluster.size(); i++) {
            cluster.restart(i);
        }
    }

    /** A running node can replace a file during the copy, which then starts again. */
    private static void copy(Path from, Path to) {
        await().pollDelay(Duration.ZERO).ignoreExceptions().untilAsserted(() -> {
            FileTrees.delete(to);
            try (Stream<Path> files = Files.walk(from)) {
                for (Path file : files.toList()) {
                    Files.copy(file, to.resolve(from.relativize(file)));
                }
            }
        });
    }
}
