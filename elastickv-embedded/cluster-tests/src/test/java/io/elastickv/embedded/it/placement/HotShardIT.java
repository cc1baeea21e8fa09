package io.elastickv.embedded.it.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Tests a cluster of three real nodes in which one shard receives all the load. The nodes share the same processors, so
 * moving load to another node gains no processing power.
 */
final class HotShardIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int KEYS = 500;

    private static List<OperationInfo> splits(ClusterView view) {
        return view.operations().stream()
                .filter(operation -> operation.kind() == OperationInfo.Kind.SPLIT_SHARD)
                .toList();
    }

    private static boolean isLeftForItsProcessors(ClusterView view) {
        return view.plan(TIMEOUT).notDone().stream()
                .anyMatch(not -> not.reason().contains("of its capacity is in use")
                        || not.reason().contains("no other node has capacity left"));
    }

    /** Puts values sequentially until the cluster satisfies {@code until}. */
    private static void underLoad(LocalCluster cluster, Predicate<ClusterView> until) {
        ElastickvNode node = cluster.node(0);
        ShardInfo hot = node.cluster().shards().get(0);
        Bytes[] keys = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> Bytes.utf8("key-" + i))
                .filter(key -> hot.owns(KeySlot.of(key)))
                .limit(KEYS)
                .toArray(Bytes[]::new);
        AtomicBoolean stop = new AtomicBoolean();
        Thread load = new Thread(
                () -> {
                    for (int i = 0; !stop.get(); i++) {
                        node.store().put(keys[i % KEYS], keys[i % KEYS]);
                    }
                },
                "load");
        load.start();
        try {
            Awaitility.await()
                    .atMost(Duration.ofSeconds(40))
                    .pollInterval(Duration.ofMillis(100))
                    .until(() -> until.test(node.cluster()));
        } finally {
            stop.set(true);
            Awaitility.await().atMost(TIMEOUT).until(() -> !load.isAlive());
        }
    }

    @Test
    void aHotShardIsNotSplitWhereThereAreNoProcessorsToWin() {
        try (LocalCluster cluster =
                LocalCluster.builder().shards(3).drivesPlacement().startAndAwaitReady()) {
            underLoad(cluster, HotShardIT::isLeftForItsProcessors);
            assertThat(splits(cluster.node(0).cluster())).isEmpty();
        }
    }

    @Test
    void itIsSplitWhereLoadAloneIsAReason() {
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(3)
                .drivesPlacement()
                .customize((i, builder) -> builder.spreadLoad(LoadSpreading.WHEN_UNEVEN))
                .startAndAwaitReady()) {
            underLoad(cluster, view -> !splits(view).isEmpty());
        }
    }
}
