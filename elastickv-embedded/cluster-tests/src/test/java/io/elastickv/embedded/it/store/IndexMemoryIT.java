package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.MapIndex;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.internal.IndexLookup;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.StorageEngine;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Fills the memory that all nodes of this JVM share. */
@Tag("alone")
@Tag("ci")
@Timeout(120)
final class IndexMemoryIT {

    @Test
    void anIndexThatDoesNotFitFailsQueriesUntilThereIsRoom() {
        try (LocalCluster cluster = start()) {
            var map = ServicesFixture.numbers(cluster.node(0), "m");
            map.putAll(LongStream.range(0, 10_000).boxed().collect(Collectors.toMap(i -> "k" + i, i -> i)));
            var index = map.index("padded", Codecs.utf8(), n -> n + "x".repeat(5_000));
            assertThatThrownBy(index::count)
                    .isInstanceOf(OverloadedException.class)
                    .hasMessageContainingAll("index padded of map m does not fit", "-Xmx");
            map.put("accepted", 1L);
            map.removeAll(IntStream.range(999, 10_000).mapToObj(i -> "k" + i).toList());
            await().atMost(ServicesFixture.PATIENCE)
                    .ignoreException(OverloadedException.class)
                    .until(() -> index.count() == 1_000);
            assertThat(cluster.node(0)
                            .admin()
                            .memory(ServicesFixture.PATIENCE)
                            .get(0)
                            .storedBytes())
                    .isGreaterThan(10_000_000);
        }
    }

    @Test
    void anIndexThatHasFilledTheNodeFitsAgainAfterARestart() {
        try (LocalCluster cluster = start()) {
            long entries = 0;
            var index = padded(cluster);
            var map = ServicesFixture.numbers(cluster.node(0), "m");
            for (long limit = memory(cluster).limitBytes().orElseThrow();
                    memory(cluster).usedBytes() < limit; ) {
                map.put("k" + entries, entries);
                entries++;
                assertThat(index.count()).isEqualTo(entries);
            }
            cluster.stop(0);
            cluster.restart(0).awaitReady(ServicesFixture.PATIENCE);
            assertThat(padded(cluster).delete()).isEqualTo(entries);
        }
    }

    @Test
    void anOptionalIndexGivesWayToWrites() {
        try (LocalCluster cluster = start()) {
            var lookup = (IndexLookup<?>) padded(cluster);
            lookup.markOptional();
            await().until(() -> lookup.keysIfIndexed().isPresent());
            var map = ServicesFixture.numbers(cluster.node(0), "m");
            for (long i = 0; i < 400; i++) {
                map.put("k" + i, i);
                assertThat(memory(cluster).usedBytes())
                        .isLessThan(memory(cluster).limitBytes().orElseThrow());
            }
            assertThat(lookup.keysIfIndexed()).isEmpty();
        }
    }

    private static MapIndex<String, Long, String> padded(LocalCluster cluster) {
        return ServicesFixture.numbers(cluster.node(0), "m")
                .index("padded", Codecs.utf8(), n -> n + "x".repeat(100_000));
    }

    private static MemoryInfo memory(LocalCluster cluster) {
        return cluster.node(0).admin().memory(ServicesFixture.PATIENCE).get(0);
    }

    private static LocalCluster start() {
        return LocalCluster.builder()
                .nodes(1)
                .storage(StorageEngine.HEAP)
                .requestTimeout(ServicesFixture.PATIENCE)
                .customize((i, builder) -> builder.memoryLimit(128L << 20))
                .startAndAwaitReady();
    }
}
