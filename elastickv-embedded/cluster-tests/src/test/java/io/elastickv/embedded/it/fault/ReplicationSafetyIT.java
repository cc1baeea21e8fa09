package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.CounterLoad;
import io.elastickv.embedded.Failures;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that reads, retries and failover do not have the faults listed in
 * {@code docs/internals/jgroups-raft-findings.md}. The tests use client operations over real network channels.
 * {@code RaftSafetyTest} checks the remaining rules directly on the Raft core.
 */
@Tag("ci")
final class ReplicationSafetyIT {

    private static final Bytes KEY = Bytes.utf8("key");

    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .shards(1)
                .requestTimeout(Duration.ofSeconds(30))
                .startAndAwaitReady();
    }

    @AfterEach
    void repair() {
        cluster.heal();
        for (int i = 0; i < 3; i++) {
            if (!cluster.isRunning(i)) {
                cluster.restart(i);
            }
        }
        cluster.awaitReady();
        cluster.store(0).clear();
    }

    @AfterAll
    static void close() {
        cluster.close();
    }

    private static Bytes number(int i) {
        return Bytes.utf8("" + i);
    }

    /**
     * An isolated leader must not answer a read. A read must also not cause that leader to acknowledge an unreplicated
     * write.
     *
     * <p>The scenario is known to detect a faulty implementation: the unmodified jgroups-raft library fails the same
     * scenario in {@code ReadFindingsTest} of elastickv-jgroups-raft.
     */
    @Test
    void readsOnAnIsolatedLeaderNeitherAnswerNorAcknowledge() {
        // A write with an unknown outcome may take effect during the next test, so no other test may use the key.
        Bytes key = Bytes.utf8("isolated");
        for (int round = 0; round < 2; round++) {
            cluster.store(0).put(key, Bytes.utf8("base" + round));
            int leader = cluster.awaitLeaderOf(0);
            cluster.isolate(leader);
            var store = cluster.store(leader).withTimeout(Duration.ofSeconds(2)).async();
            List<CompletableFuture<?>> calls = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                calls.add(store.put(key, Bytes.utf8("isolated" + i)));
                calls.add(store.get(key));
                calls.add(store.increment(Bytes.utf8("n"), 1));
            }
            for (CompletableFuture<?> call : calls) {
                assertThat(Failures.of(call)).isInstanceOf(ElastickvException.class);
            }
            cluster.heal();
            cluster.awaitReady();
        }
    }

    /**
     * The leader can receive messages but cannot send any, so it cannot get a majority to confirm its leadership for a
     * read. The leader must not count acknowledgements from before the read. The leader must also not count two
     * acknowledgements from the same follower.
     */
    @Test
    void aLeaderThatCannotSendAnswersNoRead() {
        cluster.store(0).put(KEY, KEY);
        int leader = cluster.awaitLeaderOf(0);
        cluster.cutOneWay(leader, (leader + 1) % 3);
        cluster.cutOneWay(leader, (leader + 2) % 3);
        assertThatThrownBy(() -> cluster.store(leader)
                        .withTimeout(Duration.ofMillis(700))
                        .get(KEY))
                .isInstanceOf(UnavailableException.class);
        cluster.store((leader + 1) % 3).put(KEY, number(1));
        cluster.heal();
        assertThat(cluster.store(leader).get(KEY).map(VersionedValue::value)).contains(number(1));
    }

    /** A read on a new leader must see every write that the previous leader acknowledged. */
    @Test
    void aNewLeaderSeesEveryAcknowledgedWrite() throws InterruptedException {
        for (int i = 0; i < 12; i++) {
            int leader = cluster.awaitLeaderOf(0);
            int next = (leader + 1 + i % 2) % 3;
            cluster.store(leader).put(KEY, number(i));
            // The reads go to the next leader while the leadership is changing.
            boolean byTransfer = i % 4 != 3;
            Thread change = new Thread(() -> {
                if (byTransfer) {
                    transferQuietly(next);
                } else {
                    cluster.isolate(leader);
                }
            });
            change.start();
            for (int read = 0; read < 20; read++) {
                Optional<VersionedValue> seen = cluster.store(next).get(KEY);
                assertThat(seen.map(v -> v.value().toUtf8())).contains("" + i);
            }
            change.join();
            cluster.heal();
        }
    }

    private static void transferQuietly(int to) {
        try {
            cluster.node(to).admin().transferLeadership(0, LocalCluster.nameOf(to), Duration.ofSeconds(2));
        } catch (ElastickvException e) {
            // A failed transfer does not matter, because the reads must be correct under any leader.
        }
    }

    /** A retry after a leader change must not count twice, so every increment must return a different number. */
    @Test
    void retriesAcrossChangesOfLeaderTakeEffectOnce() {
        long seed = System.nanoTime();
        try (CounterLoad load = new CounterLoad(cluster::running, seed, 6, 1, Duration.ofSeconds(10))) {
            for (int i = 0; i < 15; i++) {
                load.awaitProgress(40);
                transferQuietly((cluster.awaitLeaderOf(0) + 1) % 3);
            }
            load.stopAndVerify("15 transfers, seed " + seed);
            assertThat(load.unknown())
                    .as("operations with an unknown outcome, although no message was lost")
                    .isZero();
        }
    }

    /** A lagging follower must catch up under load. Otherwise, the leader's crash would stall all writes. */
    @Test
    void aLaggingSurvivorCatchesUpUnderLoad() {
        long seed = System.nanoTime();
        int leader = cluster.awaitLeaderOf(0);
        int lagging = (leader + 1) % 3;
        int good = (leader + 2) % 3;
        cluster.isolate(lagging);
        for (int i = 0; i < 200; i++) {
            cluster.store(good).put(Bytes.utf8("fill" + i % 10), Bytes.copyOf(new byte[100_000]));
        }
        try (CounterLoad load =
                new CounterLoad(() -> List.of(cluster.node(good)), seed, 6, 3, Duration.ofSeconds(10))) {
            load.awaitProgress(50);
            cluster.heal();
            cluster.crash(leader);
            Duration pause = load.awaitProgress(50);
            System.out.println(
                    "a leader crashed while a follower lacked 20 MB: writes resumed after " + pause.toMillis() + " ms");
            await("the follower applies the missed entries while the load is running")
                    .atMost(Duration.ofSeconds(20))
                    .until(() -> cluster.store(lagging)
                            .get(Bytes.utf8("fill9"), ReadConsistency.local())
                            .isPresent());
            load.stopAndVerify("lagging survivor, seed " + seed);
        }
    }
}
