package io.elastickv.embedded.it.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.NodeLoadInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.RegisterLoad;
import io.elastickv.embedded.history.HistoryRecorder;
import io.elastickv.embedded.history.LinearizabilityChecker;
import io.elastickv.embedded.history.Operation;
import io.elastickv.embedded.history.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Tests a hot key that receives 90 % of a client's reads. The client holds no replicas. The key's shard must not split.
 * Instead, the reads must be spread over the shard's replicas.
 */
@SuppressWarnings("deprecation") // Uses the API of release 0.0.1 on purpose.
final class HotKeyIT {

    private static final Duration PATIENCE = Duration.ofSeconds(40);
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final String KEY = "hot0";
    private static final int OTHERS = 500;
    private static final int AT_A_TIME = 64;
    /** The number of reads after which the measured rates reflect the current load. */
    private static final int ENOUGH = 10_000;

    private static void await(String what, BooleanSupplier condition) {
        Awaitility.await(what)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(100))
                .until(condition::getAsBoolean);
    }

    /** Returns whether each of the three nodes serves more than a fifth of the reads. */
    private static boolean shareTheReads(ClusterView view) {
        List<NodeLoadInfo> nodes = view.loads(TIMEOUT).nodes();
        double all = nodes.stream().mapToDouble(NodeLoadInfo::readsPerSecond).sum();
        return all > 1_000 && nodes.size() == 3 && nodes.stream().allMatch(node -> node.readsPerSecond() > all / 5);
    }

    /** Returns whether one node serves more than 80 % of the reads. */
    private static boolean isAlone(ClusterView view) {
        List<NodeLoadInfo> nodes = view.loads(TIMEOUT).nodes();
        double all = nodes.stream().mapToDouble(NodeLoadInfo::readsPerSecond).sum();
        return all > 1_000 && nodes.stream().anyMatch(node -> node.readsPerSecond() > all * 0.8);
    }

    private static ShardInfo shard(ClusterView view) {
        return view.shardOfSlot(KeySlot.of(Bytes.utf8(KEY)));
    }

    private static boolean isRelieved(ClusterView view) {
        return view.loads(TIMEOUT).shards().stream()
                .flatMap(shard -> shard.hotKeys().stream())
                .anyMatch(key -> key.key().equals(Bytes.utf8(KEY)) && key.relieved());
    }

    @Test
    void theReplicasShareTheReadsOfAHotKeyWhichStayLinearizable() {
        HistoryRecorder recorder = new HistoryRecorder();
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(3)
                .shards(2)
                .drivesPlacement()
                .customize((i, builder) -> builder.spreadLoad(LoadSpreading.WHEN_UNEVEN))
                .startAndAwaitReady()) {
            ElastickvNode client = cluster.startClient("client");
            client.awaitReady(PATIENCE);
            ClusterView view = client.cluster();
            view.setAutomation(Automation.OFF, TIMEOUT);
            Reads reads = new Reads(client);
            try (RegisterLoad load = new RegisterLoad(() -> List.of(client), 31, 4, 1, TIMEOUT, "", "hot", recorder)) {
                reads.start();
                await("its leader serves its reads alone", () -> isAlone(view));
                view.setAutomation(Automation.ALL, TIMEOUT);
                await("the key is relieved", () -> isRelieved(view));
                await("its reads are shared", () -> shareTheReads(view));

                String first = LocalCluster.nameOf(cluster.awaitLeaderOf(Bytes.utf8(KEY)));
                String second = shard(view).replicas().stream()
                        .filter(node -> !node.equals(first))
                        .findFirst()
                        .orElseThrow();
                view.transferLeadership(shard(view).id(), second, TIMEOUT);
                long done = reads.done.get();
                await(
                        "its reads are shared under another leader",
                        () -> reads.done.get() > done + ENOUGH && shareTheReads(view) && isRelieved(view));

                int crashed = cluster.awaitLeaderOf(Bytes.utf8(KEY));
                String leader = LocalCluster.nameOf(crashed);
                cluster.crash(crashed);
                await(
                        "another leader",
                        () -> shard(view)
                                .leader()
                                .filter(now -> !now.equals(leader))
                                .isPresent());
                cluster.restart(crashed).awaitReady(PATIENCE);
                await("its reads are shared again", () -> shareTheReads(view) && isRelieved(view));

                assertThat(reads.stop()).isEmpty();
                List<Operation> history = load.stop();
                Verdict verdict = new LinearizabilityChecker().check(history);
                System.out.printf(
                        "%d operations on the key: %s; %d other reads%n",
                        history.size(), verdict.answer(), reads.done.get());
                assertThat(verdict.answer()).as("%s", verdict).isEqualTo(Verdict.Answer.LINEARIZABLE);
                assertThat(history.size()).isGreaterThan(500);
            }
            assertThat(view.operations()).noneMatch(operation -> operation.kind() == OperationInfo.Kind.SPLIT_SHARD);
        }
    }

    /** A read load that sends 90 % of its reads to the hot key. */
    private static final class Reads {

        private final ElastickvNode client;
        private final Thread thread = new Thread(this::run, "reads");
        private final List<Throwable> failures = new ArrayList<>();
        private volatile boolean stop;
        private final AtomicLong done = new AtomicLong();

        Reads(ElastickvNode client) {
            this.client = client;
        }

        void start() {
            thread.start();
        }

        private void run() {
            for (int turn = 0; !stop; turn++) {
                List<CompletableFuture<Optional<VersionedValue>>> asked = new ArrayList<>();
                for (int i = 0; i < AT_A_TIME; i++) {
                    Bytes key = Bytes.utf8(i % 10 == 0 ? "other-" + (turn * AT_A_TIME + i) % OTHERS : KEY);
                    asked.add(client.store().withTimeout(TIMEOUT).async().get(key));
                }
                for (CompletableFuture<Optional<VersionedValue>> one : asked) {
                    try {
                        one.join();
                        done.incrementAndGet();
                    } catch (CompletionException e) {
                        failures.add(e.getCause());
                    }
                }
            }
        }

        /** Stops the load and returns its failures. */
        List<Throwable> stop() {
            stop = true;
            try {
                thread.join(20_000);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            assertThat(thread.isAlive()).isFalse();
            return failures;
        }
    }
}
