package io.elastickv.embedded.it.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvents;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests closing a node that leads shards while other nodes are sending requests to those shards. */
@Tag("slow")
@SuppressWarnings("deprecation") // Uses the API of release 0.0.1 on purpose.
class LeavingIT {

    private static final int CALLERS = 8;
    private static final int PUTS = 2_000;

    /** Long enough that a busy machine does not cause an election. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(4);

    /** Keeps writing until {@code close} is called. {@code close} throws an exception if any write has failed. */
    private static final class Callers implements AutoCloseable {

        private final AtomicBoolean over = new AtomicBoolean();
        private final AtomicInteger puts = new AtomicInteger();
        private final ExecutorService threads = Executors.newFixedThreadPool(CALLERS);
        private final List<Future<?>> calls = new ArrayList<>();

        Callers(LocalCluster cluster) {
            for (int caller = 0; caller < CALLERS; caller++) {
                int number = caller;
                calls.add(threads.submit(() -> {
                    for (int i = 0; !over.get(); i++) {
                        cluster.store(0).put(Bytes.utf8("key" + number + "-" + i % 100), Bytes.utf8("value" + i));
                        puts.incrementAndGet();
                    }
                }));
            }
        }

        /** Waits until several more writes have completed. */
        void awaitSome() {
            int before = puts.get();
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> calls.stream().anyMatch(Future::isDone) || puts.get() - before >= PUTS);
        }

        @Override
        public void close() throws Exception {
            over.set(true);
            threads.shutdown();
            for (Future<?> call : calls) {
                call.get();
            }
        }
    }

    /** Starts recording the leaders of each shard, in the order in which they are reported. */
    private static Map<Integer, List<String>> leaders(LocalCluster cluster) {
        Map<Integer, List<String>> leaders = new ConcurrentHashMap<>();
        for (ShardInfo shard : cluster.node(0).cluster().shards()) {
            leaders.put(
                    shard.id(),
                    new CopyOnWriteArrayList<>(List.of(shard.leader().orElseThrow())));
        }
        cluster.node(0).cluster().addListener(new ClusterEvents() {
            @Override
            public void leaderChanged(int shard, long term, @Nullable String leader) {
                if (leader != null) {
                    leaders.get(shard).add(leader);
                }
            }
        });
        return leaders;
    }

    @Test
    void aLeaderThatIsClosedHoldsNobodyUpAndIsGivenNothingBack() throws Exception {
        try (LocalCluster cluster = LocalCluster.builder()
                        .drivesPlacement()
                        .shards(12)
                        .electionTimeout(ELECTION_TIMEOUT)
                        .requestTimeout(Duration.ofSeconds(30))
                        .startAndAwaitReady();
                Callers callers = new Callers(cluster)) {
            callers.awaitSome();
            Map<Integer, List<String>> leaders = leaders(cluster);
            List<ShardHost> replicas =
                    List.copyOf(((EmbeddedNode) cluster.node(2)).hosts().values());
            Map<ShardHost, Long> ledInTerm = replicas.stream()
                    .filter(host -> host.group().status().role() == Role.LEADER)
                    .collect(Collectors.toMap(
                            host -> host, host -> host.group().status().term()));
            cluster.stop(2);
            callers.awaitSome();

            // The closed node has seen a later term in each shard that it led. So the new leaders took over before the
            // node stopped.
            assertThat(ledInTerm)
                    .isNotEmpty()
                    .allSatisfy((host, term) ->
                            assertThat(host.group().status().term()).isGreaterThan(term));
            Map<Integer, List<String>> returned = new TreeMap<>(leaders);
            returned.values().removeIf(names -> names.lastIndexOf("n2") <= 0);
            assertThat(returned).isEmpty();
            assertThat(leaders.values()).anyMatch(names -> names.get(0).equals("n2"));
        }
    }
}
