package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NodeStatistics;
import io.elastickv.api.NodeStatistics.Replica;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** The tests share one cluster. The last test stops its nodes. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("ci")
class NodeStatisticsIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration NOTICEABLE = Duration.ofMillis(50);

    private static LocalCluster cluster;
    private static List<Recorder> recorders;

    private final ElastickvNode node = cluster.node(0);
    private final KeyValueStore store = node.store();
    private final NodeStatistics statistics = node.statistics();

    private record Wait(Duration duration, boolean acquired) {}

    private static final class Recorder implements NodeStatistics.Listener {
        final Queue<Wait> waits = new ConcurrentLinkedQueue<>();
        volatile List<Replica> replicas = List.of();

        @Override
        public void lockWaitEnded(Duration duration, boolean acquired) {
            waits.add(new Wait(duration, acquired));
        }

        @Override
        public void replicasMeasured(List<Replica> measured) {
            replicas = measured;
        }
    }

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().shards(1).requestTimeout(PATIENCE).startAndAwaitReady();
        recorders = IntStream.range(0, 3).mapToObj(i -> new Recorder()).toList();
        for (int i = 0; i < 3; i++) {
            cluster.node(i).statistics().subscribe(recorders.get(i));
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static ConditionFactory eventually() {
        return await().atMost(PATIENCE);
    }

    /** Returns the latest measurements of the running nodes. */
    private static List<Replica> replicas() {
        return IntStream.range(0, 3)
                .filter(cluster::isRunning)
                .mapToObj(i -> recorders.get(i).replicas)
                .flatMap(List::stream)
                .toList();
    }

    private static Optional<Map<String, Long>> followerLags() {
        return replicas().stream().filter(Replica::leader).findAny().map(Replica::followerLags);
    }

    @Test
    void lockWaitsAreReportedWhileTheyLastAndWhenTheyEnd() throws Exception {
        DistributedSemaphore mutex = node.coordination().withLease(PATIENCE).mutex("waited-for");
        Queue<Wait> waits = recorders.get(0).waits;
        Grant first = mutex.acquire(1);
        assertThat(mutex.tryAcquire(1, Duration.ZERO)).isEmpty();
        CompletableFuture<Grant> second = mutex.acquireAsync(1);
        eventually()
                .until(() -> waits.size() == 2 && statistics.longestLockWait().compareTo(NOTICEABLE) > 0);
        assertThat(statistics.lockWaiters()).isOne();

        first.close();
        second.get(PATIENCE.toSeconds(), TimeUnit.SECONDS).close();

        eventually().until(() -> waits.size() == 3);
        assertThat(waits).extracting(Wait::acquired).containsExactlyInAnyOrder(true, false, true);
        assertThat(List.copyOf(waits).get(2).duration).isGreaterThan(NOTICEABLE);
        assertThat(statistics.lockWaiters()).isZero();
        assertThat(statistics.longestLockWait()).isZero();
    }

    @Test
    void aConcurrentWriteCountsAsAConflict() {
        Bytes key = Bytes.utf8("contended");
        long transactions = statistics.transactions();
        long conflicts = statistics.transactionConflicts();
        AtomicBoolean disturbed = new AtomicBoolean();

        store.transact(tx -> {
            tx.get(key);
            if (!disturbed.getAndSet(true)) {
                cluster.store(1).async().put(key, key).join();
            }
            tx.put(key, Bytes.utf8("mine"));
            return true;
        });

        assertThat(statistics.transactions()).isEqualTo(transactions + 1);
        assertThat(statistics.transactionConflicts()).isGreaterThan(conflicts);
    }

    @Test
    void aBlockedListenerLagsUntilItHasCaughtUp() {
        Bytes key = Bytes.utf8("watched");
        CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
        CompletableFuture<Change<Bytes, Bytes>> received = new CompletableFuture<>();
        Watch.Registration registration = node.watch(key).listen(change -> {
            received.complete(change);
            unblocked.join();
        });
        try {
            assertThat(statistics.watchSubscribers()).isOne();
            // Write a large value to test a special case of the watch lag. After a large response, the subscriber
            // assumes that more changes are waiting, so it still reports a lag. The lag must return to zero once the
            // next poll finds no changes.
            store.put(key, Bytes.copyOf(new byte[200_000]));
            eventually().until(() -> received.isDone() && statistics.watchLag().compareTo(NOTICEABLE) > 0);
            unblocked.complete(true);
            eventually().until(() -> statistics.watchLag().isZero());
        } finally {
            unblocked.complete(true);
            registration.close();
        }
        assertThat(statistics.watchSubscribers()).isZero();
    }

    @Test
    void replicasCountReadsAndWritesAndMemoryIsReported() {
        for (int i = 0; i < 20; i++) {
            Bytes key = Bytes.utf8("counted-" + i);
            store.put(key, key);
            store.get(key);
        }
        eventually().untilAsserted(() -> {
            List<Replica> replicas = replicas();
            assertThat(replicas).hasSize(3).allMatch(replica -> replica.writes() >= 20 && replica.entries() >= 20);
            assertThat(replicas.stream().mapToLong(Replica::reads).sum()).isGreaterThanOrEqualTo(20);
            assertThat(followerLags().orElse(Map.of()).values()).containsExactly(0L, 0L);
            assertThat(statistics.memory().orElseThrow().storedBytes()).isPositive();
        });
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void failuresShowAsLagAndStatisticsNeedNoMajority() {
        Bytes key = Bytes.utf8("missed");
        node.watch(key).listen(change -> {}, failure -> {});
        cluster.stop(2);
        assertThat(recorders.get(2).replicas).isEmpty();
        for (int i = 0; i < 10; i++) {
            store.put(key, key);
        }
        eventually().until(() -> followerLags().orElse(Map.of()).getOrDefault("n2", 0L) >= 10);
        eventually().until(() -> statistics.watchLag().isZero());

        cluster.crash(1);

        eventually().until(() -> statistics.watchLag().compareTo(NOTICEABLE) > 0);
        eventually().until(() -> replicas().size() == 1 && followerLags().isEmpty());
        assertThat(statistics.memory()).isPresent();
        // An orderly stop would first wait for the majority.
        cluster.crash(0);
    }
}
