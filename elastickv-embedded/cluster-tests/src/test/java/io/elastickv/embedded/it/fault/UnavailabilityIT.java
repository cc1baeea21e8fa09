package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.NetworkNamespaces;
import io.elastickv.embedded.ProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how long a shard accepts no writes after its leader is killed, isolated or paused. The measurement runs on a
 * client that the fault does not affect. It starts at the fault, and ends when the first write that was sent after the
 * fault is acknowledged.
 *
 * <p>Five processes run in network namespaces with the default settings. {@code -Delastickv.rounds} sets the number of
 * repetitions.
 */
@Tag("netns")
@Tag("soak")
final class UnavailabilityIT {

    private static final int SIZE = 5;
    private static final Bytes KEY = Bytes.utf8("witness");

    @Test
    void aLostLeaderIsReplacedSoon(@TempDir Path directory) {
        int rounds = Integer.getInteger("elastickv.rounds", 20);
        try (NetworkNamespaces network = new NetworkNamespaces(SIZE);
                ProcessCluster cluster =
                        new ProcessCluster(directory, "192m", Map.of("storage", "OFF_HEAP"), SIZE, network)) {
            Run run = new Run(cluster, rounds);
            Duration killed = run.median("killed", cluster::kill, leader -> {
                cluster.start(leader);
                cluster.awaitServing();
            });
            Duration isolated = run.median("isolated", leader -> isolate(network, leader), leader -> network.heal());
            Duration paused = run.median("paused", cluster::pause, cluster::resume);
            assertThat(killed).isLessThan(Duration.ofSeconds(1));
            assertThat(isolated).isLessThan(Duration.ofMillis(2_500));
            assertThat(paused).isLessThan(Duration.ofSeconds(5));
        }
    }

    private static void isolate(NetworkNamespaces network, int member) {
        boolean[][] cuts = new boolean[SIZE + 1][SIZE + 1];
        for (int i = 0; i <= SIZE; i++) {
            cuts[i][member] = i != member;
            cuts[member][i] = i != member;
        }
        network.set(cuts);
    }

    /** Injects a fault repeatedly into one cluster. */
    private record Run(ProcessCluster cluster, int rounds) {

        /** Returns the median time for which the fault blocked writes. */
        Duration median(String name, IntConsumer fault, IntConsumer repair) {
            KeyValueStore store = cluster.client().store().withTimeout(Duration.ofSeconds(20));
            List<Long> millis = new ArrayList<>();
            for (int round = 0; round < rounds; round++) {
                cluster.awaitServingAgain();
                store.put(KEY, Bytes.utf8("before " + round));
                int leader = ProcessCluster.numberOf(cluster.awaitLeader(
                        cluster.client().cluster().explain(KEY).shard()));
                long start = System.nanoTime();
                fault.accept(leader);
                store.put(KEY, Bytes.utf8("after " + round));
                millis.add((System.nanoTime() - start) / 1_000_000);
                repair.accept(leader);
            }
            Collections.sort(millis);
            long median = millis.get(millis.size() / 2);
            System.out.printf(
                    Locale.ROOT,
                    "leader %s: ms to the next write: median %d, least %d, most %d; %s%n",
                    name,
                    median,
                    millis.get(0),
                    millis.get(millis.size() - 1),
                    millis);
            return Duration.ofMillis(median);
        }
    }

    @Test
    void aShardWithoutALeaderHoldsUpNoChangesOfAnother() {
        try (LocalCluster sparse = LocalCluster.builder()
                .nodes(2)
                .shards(2)
                .customize((i, member) -> member.replicationFactor(1))
                .startAndAwaitReady()) {
            Watch<Bytes, Bytes> watch = sparse.node(1).watchPrefix(Bytes.empty());
            WatchCursor cursor = watch.now();
            sparse.stop(0);
            Bytes ofSecondShard = Bytes.utf8("{a}");
            sparse.store(1).put(ofSecondShard, Bytes.empty());
            CompletableFuture<Bytes> changed = new CompletableFuture<>();
            watch.from(cursor).listen(change -> changed.complete(change.key()));
            assertThat(changed).succeedsWithin(Duration.ofSeconds(20)).isEqualTo(ofSecondShard);
        }
    }
}
