package io.elastickv.embedded.it.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.TestSettings;
import io.elastickv.embedded.TmpfsMounts;
import io.elastickv.embedded.internal.node.base.CheckpointPolicy;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests nodes that cannot ship their log to the meeting place. */
@Tag("ci")
@Timeout(180)
final class OutageIT {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes BEFORE = Bytes.utf8("before");
    private static final Bytes DURING = Bytes.utf8("during");
    private static final Bytes AFTER = Bytes.utf8("after");
    private static final int VALUE_BYTES = 60 << 10;
    private static final long LOG_LIMIT_BYTES = 1 << 20;
    private static final long BOUND_BYTES = 3 * LOG_LIMIT_BYTES;

    @TempDir
    Path root;

    @ParameterizedTest
    @CsvSource({"WHEN_ALONE, 1", "ALWAYS, 2"})
    void aWaitingWriteFailsAndStaysInvisible(MeetingPlaceWait wait, int instances) {
        try (DisposableCluster cluster = new DisposableCluster(
                root, builder -> builder.shards(1).requestTimeout(PATIENCE).waitForMeetingPlace(wait))) {
            List<ElastickvNode> nodes = cluster.startReady(instances);
            KeyValueStore store = nodes.get(0).store();
            store.put(KEY, BEFORE);
            List<Bytes> watched = new CopyOnWriteArrayList<>();
            nodes.get(0)
                    .watch(KEY)
                    .withState()
                    .listen(change -> Optional.ofNullable(change.value()).ifPresent(watched::add));
            await().atMost(PATIENCE).until(() -> watched.contains(BEFORE));

            // The nodes can still poll the cluster's record, so they keep answering reads.
            cluster.intercept((method, name) -> {
                if (name.startsWith("log")) {
                    throw new IOException("the test has made the log unavailable");
                }
            });
            assertThatThrownBy(() -> store.withTimeout(Duration.ofMillis(700)).put(KEY, DURING))
                    .isInstanceOf(OutcomeUnknownException.class);
            for (ElastickvNode node : nodes) {
                assertThat(node.store().get(KEY).map(VersionedValue::value)).contains(BEFORE);
                assertThat(node.store().get(KEY, ReadConsistency.local()).map(VersionedValue::value))
                        .contains(BEFORE);
            }
            assertThat(watched).containsOnly(BEFORE);

            cluster.intercept((method, name) -> {});
            store.put(KEY, AFTER);
            await().atMost(PATIENCE).until(() -> watched.contains(AFTER));
        }
    }

    /** This test waits for a roll call. */
    @Tag("extended")
    @ParameterizedTest
    @CsvSource({"WHEN_ALONE, 1", "ALWAYS, 3"})
    void aSuccessorHasExactlyTheAcknowledgedWrites(MeetingPlaceWait wait, int instances) {
        try (DisposableCluster cluster = new DisposableCluster(
                root, builder -> builder.requestTimeout(PATIENCE).waitForMeetingPlace(wait))) {
            List<ElastickvNode> nodes = cluster.startReady(instances);
            long version = nodes.get(0).store().put(KEY, BEFORE);
            nodes.forEach(cluster::blind);
            KeyValueStore old = nodes.get(0).store().withTimeout(Duration.ofMillis(700));
            assertThatThrownBy(() -> old.put(KEY, DURING)).isInstanceOf(ElastickvException.class);
            nodes.forEach(cluster::isolate);

            ElastickvNode next = cluster.start();

            assertThat(next.store().get(KEY).orElseThrow())
                    .returns(BEFORE, VersionedValue::value)
                    .returns(version, VersionedValue::version);
            assertThat(next.statistics().acceptedLosses()).isZero();
            assertThatThrownBy(() -> old.get(KEY)).isInstanceOf(ElastickvException.class);
        }
    }

    @Test
    void anOutageKeepsTheLogWithinItsLimitAndEndsWithANewBase() throws IOException {
        outlastLog(LOG_LIMIT_BYTES, BOUND_BYTES);
    }

    @Test
    @Tag("extended")
    void anOutageLeavesRoomOnADiskThatIsSmallerThanTheLimit() throws IOException {
        try (TmpfsMounts mounts = new TmpfsMounts(OutageIT.class)) {
            mounts.mount(root.resolve("i1"), "size=24m");
            outlastLog(CheckpointPolicy.DEFAULT_LOG_LIMIT_BYTES, 14 << 20);
        }
    }

    private void outlastLog(long limitBytes, long boundBytes) throws IOException {
        try (DisposableCluster cluster = withLogLimit(limitBytes)) {
            ElastickvNode node = cluster.startReady(1).get(0);
            DisposableCluster.awaitShipped(node);
            String base = cluster.base();

            cluster.blind(node);
            overflowLog(cluster, node, boundBytes, PATIENCE);
            node.store().put(KEY, DURING);
            cluster.heal(node);

            DisposableCluster.awaitShipped(node);
            assertThat(cluster.base()).isNotIn("", base);
            cluster.stop(List.of(node));
            assertThat(cluster.start().store().get(KEY).map(VersionedValue::value))
                    .contains(DURING);
        }
    }

    @Test
    void aLogAtItsLimitNeedsNoNewBaseWithoutAnOutage() throws IOException {
        try (DisposableCluster cluster = withLogLimit(LOG_LIMIT_BYTES)) {
            ElastickvNode node = cluster.startReady(1).get(0);
            DisposableCluster.awaitShipped(node);
            String base = cluster.base();

            for (int i = 0; i < 2; i++) {
                overflowLog(cluster, node, BOUND_BYTES, PATIENCE);
            }

            DisposableCluster.awaitShipped(node);
            assertThat(cluster.base()).isEqualTo(base);
        }
    }

    @Test
    void aSlowUploadOfABaseDoesNotRetainTheLog() {
        try (DisposableCluster cluster = withLogLimit(LOG_LIMIT_BYTES)) {
            AtomicBoolean hangs = new AtomicBoolean();
            cluster.intercept((method, name) -> {
                if (method.equals("writeStream") && name.contains("-base")) {
                    hangs.set(true);
                    new CountDownLatch(1).await();
                }
            });
            ElastickvNode node = cluster.startReady(1).get(0);
            await().atMost(PATIENCE).untilTrue(hangs);

            // An unread snapshot is released after 30 s anyway.
            overflowLog(cluster, node, BOUND_BYTES, Duration.ofSeconds(25));
        }
    }

    private DisposableCluster withLogLimit(long bytes) {
        return new DisposableCluster(
                root,
                builder -> TestSettings.segmentBytes(builder, LOG_LIMIT_BYTES / 4)
                        .checkpoints(LOG_LIMIT_BYTES / 4, bytes)
                        .shards(1)
                        .requestTimeout(PATIENCE));
    }

    /** Writes more than the bound, and waits until the write-ahead log is below the bound. */
    private static void overflowLog(DisposableCluster cluster, ElastickvNode node, long boundBytes, Duration timeout) {
        Bytes value = Bytes.copyOf(new byte[VALUE_BYTES]);
        for (long bytes = 0; bytes < boundBytes + 4 * LOG_LIMIT_BYTES; bytes += VALUE_BYTES) {
            node.store().put(KEY, value);
        }
        File log = cluster.directoryOf(node.name()).resolve("wal").toFile();
        await().atMost(timeout)
                .untilAsserted(() -> assertThat(Stream.of(log.listFiles())
                                .mapToLong(File::length)
                                .sum())
                        .isLessThan(boundBytes));
    }
}
