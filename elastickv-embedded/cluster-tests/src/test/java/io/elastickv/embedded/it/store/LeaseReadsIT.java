package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.node.NodeInspection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@link Elastickv#leaseReads()} on real nodes. */
class LeaseReadsIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration BRIEFLY = Duration.ofMillis(50);
    private static final int NODES = 3;

    /** Two keys in different shards. */
    private static final Bytes KEY = Bytes.utf8("{a}");

    private static final Bytes OTHER = Bytes.utf8("{b}");

    private final Set<Integer> withoutLeases = new HashSet<>();
    private final LocalCluster cluster = LocalCluster.builder()
            .shards(2)
            .drivesPlacement()
            .electionTimeout(Duration.ofSeconds(1))
            .requestTimeout(PATIENCE)
            .customize((node, builder) -> {
                if (!withoutLeases.contains(node)) {
                    builder.leaseReads();
                }
            })
            .startAndAwaitReady();

    /** The largest value of {@link #KEY} that any call or listener has reported. The key's value only grows. */
    private final AtomicLong newest = new AtomicLong();

    @BeforeEach
    void keepLeadersAndShards() {
        cluster.node(0).admin().setAutomation(Automation.REPAIRS, PATIENCE);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void everyNodeReadsWithoutItsEventLoopsAndStopsWhenItIsCutOff() {
        increment(0);
        for (int node = 0; node < NODES; node++) {
            awaitLease(node);
        }

        int leader = cluster.awaitLeaderOf(KEY);
        for (int holder : List.of((leader + 1) % NODES, leader)) {
            awaitLease(holder);
            cluster.isolate(holder);
            increment((holder + 1) % NODES);
            assertThat(answers(holder)).isFalse();
            cluster.heal();
            read(holder);
        }
    }

    @Test
    void noReadIsOlderThanWhatAnyNodeHasReported() throws InterruptedException {
        try (ConcurrentReads reads = new ConcurrentReads()) {
            for (int node = 0; node < NODES; node++) {
                awaitLease(node);
            }
            for (int round = 0; round < 4 * NODES; round++) {
                int node = round % NODES;
                incrementEverywhere();
                writeBothKeys(node);
                handLockOver(node, (node + 1) % NODES);
                letKeyExpire(node);
            }

            CompletableFuture<Void> reshaped = inThread(() -> {
                Runnable merge = cluster.splitAt(KEY);
                awaitLease(1);
                merge.run();
            });
            while (!reshaped.isDone()) {
                incrementEverywhere();
            }
            reshaped.join();
            awaitLease(2);
            incrementEverywhere();
        }
    }

    @Test
    void aFollowerReadsSetsItself() {
        DistributedSortedSet<String> written = cluster.node(0).sortedSet("scores", Codecs.utf8());
        written.add("ann", 1);
        ElastickvNode follower = cluster.node((cluster.awaitLeaderOf(written.storeKey()) + 1) % NODES);
        cluster.running().stream()
                .filter(node -> !node.equals(follower))
                .forEach(node -> node.functions().registerTransaction("elastickv.set", (tx, keys, argument) -> {
                    throw new IllegalStateException("forwarded");
                }));
        DistributedSortedSet<String> scores = follower.sortedSet("scores", Codecs.utf8());

        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
            assertThat(scores.score("ann")).hasValue(1);
            assertThat(scores.async().size().join()).isOne();
        });
    }

    @Test
    void aNodeWithoutTheSettingHoldsNoLeaseAndWorksWithTheOthers() {
        increment(0);
        awaitLease(2);
        cluster.stop(2);
        assertThat(cluster.directoryOf(2).resolve("leases")).exists();
        withoutLeases.add(2);
        cluster.restart(2).awaitReady(PATIENCE);
        assertThat(cluster.directoryOf(2).resolve("leases")).doesNotExist();

        try (ConcurrentReads reads = new ConcurrentReads()) {
            // A busy machine can cause an election, which the node without the setting may win.
            await().atMost(PATIENCE).until(() -> {
                cluster.transferLeadership(cluster.shardOf(KEY), 0);
                return readsWithoutEventLoops(0) && readsWithoutEventLoops(1);
            });
            incrementEverywhere();
            assertThat(readsWithoutEventLoops(2)).isFalse();

            cluster.transferLeadership(cluster.shardOf(KEY), 2);
            incrementEverywhere();
            assertThat(readsWithoutEventLoops(2)).isFalse();
        }
    }

    private void increment(int node) {
        report(cluster.store(node).increment(KEY, 1));
    }

    private void incrementEverywhere() {
        for (int writer = 0; writer < NODES; writer++) {
            increment(writer);
            // Two reads for each write let the followers keep their leases.
            for (int i = 0; i < 2 * NODES; i++) {
                read(i % NODES);
            }
        }
    }

    private void writeBothKeys(int node) {
        long next = newest.get() + 1;
        cluster.store(node).transact(transaction -> {
            transaction.put(KEY, Bytes.utf8("" + next));
            transaction.put(OTHER, Bytes.utf8("" + next));
            return true;
        });
        report(next);
        for (int reader = 0; reader < NODES; reader++) {
            read(reader);
            assertThat(get(reader, OTHER)).isEqualTo(next);
        }
    }

    private void handLockOver(int from, int to) throws InterruptedException {
        long next = newest.get() + 1;
        CompletableFuture<Grant> successor;
        try (Grant held = cluster.node(from).coordination().mutex("{b}lock").acquire()) {
            successor = cluster.node(to).coordination().mutex("{b}lock").acquireAsync();
            increment(from);
        }
        try (Grant held =
                successor.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join()) {
            assertThat(get(to, KEY)).isEqualTo(next);
        }
    }

    private void letKeyExpire(int observer) {
        Bytes key = Bytes.utf8("{a}expiring");
        cluster.store(0).put(key, key, PutOptions.defaults().expireAfter(Duration.ofMillis(20)));
        await().atMost(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> cluster.store(observer).get(key).isEmpty());
        assertThat(cluster.running()).allMatch(node -> node.store().get(key).isEmpty());
    }

    private void report(long value) {
        newest.accumulateAndGet(value, Math::max);
    }

    private long get(int node, Bytes key) {
        return cluster.store(node)
                .get(key)
                .map(found -> Long.parseLong(found.value().toUtf8()))
                .orElse(0L);
    }

    private void read(int node) {
        long least = newest.get();
        long value = get(node, KEY);
        assertThat(value).as("the value on node %d", node).isGreaterThanOrEqualTo(least);
        report(value);
    }

    private boolean answers(int node) {
        try {
            cluster.store(node).withTimeout(BRIEFLY).get(KEY);
            return true;
        } catch (UnavailableException e) {
            return false;
        }
    }

    private void awaitLease(int node) {
        await("a lease on node " + node).atMost(PATIENCE).until(() -> readsWithoutEventLoops(node));
    }

    /** Returns whether a read succeeds while the replicas' event loops are blocked, and thus process no message. */
    private boolean readsWithoutEventLoops(int node) {
        for (int i = 0; i < 10; i++) {
            read(node);
        }
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        try {
            NodeInspection.shards(cluster.node(node)).values().stream()
                    .map(shard -> shard.loop())
                    .distinct()
                    .forEach(loop -> {
                        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
                        loop.execute(() -> {
                            blocked.complete(true);
                            answered.join();
                        });
                        assertThat(blocked).succeedsWithin(PATIENCE);
                    });
            // A blocked event loop could not end the read after a timeout.
            return cluster.store(node)
                    .async()
                    .get(Bytes.utf8("{a}unwritten"))
                    .thenApply(value -> true)
                    .completeOnTimeout(false, BRIEFLY.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } finally {
            answered.complete(true);
        }
    }

    private static CompletableFuture<Void> inThread(Runnable task) {
        return CompletableFuture.runAsync(task, runnable -> new Thread(runnable, "lease-reads").start());
    }

    /** Watches and reads {@link #KEY} on every node. */
    private final class ConcurrentReads implements AutoCloseable {
        private final List<Watch.Registration> watches = new ArrayList<>();
        private final List<CompletableFuture<Void>> readers = new ArrayList<>();
        private final AtomicLong watched = new AtomicLong();
        private volatile boolean closed;

        ConcurrentReads() {
            for (int i = 0; i < NODES; i++) {
                int node = i;
                watches.add(cluster.node(node).watch(KEY).withState().listen(change -> {
                    if (change.value() != null) {
                        report(watched.accumulateAndGet(
                                Long.parseLong(change.value().toUtf8()), Math::max));
                    }
                }));
                readers.add(inThread(() -> {
                    while (!closed) {
                        // Only transactions write the other key, and they give both keys the same value.
                        report(get(node, OTHER));
                        read(node);
                        LockSupport.parkNanos(200_000);
                    }
                }));
            }
        }

        @Override
        public void close() {
            closed = true;
            readers.forEach(CompletableFuture::join);
            await("the last watch event").atMost(PATIENCE).until(() -> watched.get() == newest.get());
            watches.forEach(Watch.Registration::close);
        }
    }
}
