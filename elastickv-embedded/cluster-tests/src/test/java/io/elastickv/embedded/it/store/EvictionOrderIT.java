package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a map with a maximum size evicts the oldest entries. The result must not depend on how the keys are
 * distributed over slots and shards.
 */
class EvictionOrderIT {
    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(2)
                .requestTimeout(Duration.ofSeconds(30))
                .startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {2_000, 20_000})
    void keysWithOneHashTagAreEvictedOldestFirst(int maxSize) {
        var map = map("one tag " + maxSize);
        IntFunction<String> keys = i -> "{tenant}" + (1_000_000 + i);
        int total = maxSize + maxSize / 4;
        write(map, keys, 0, total - 1);
        write(map.withMaxSize(maxSize), keys, total - 1, total);

        List<Long> kept = awaitEviction(map, maxSize);
        assertThat(kept).hasSizeBetween(maxSize * 9 / 10, maxSize).endsWith(total - 1L);
        // Requests that are in flight together may be applied in any order.
        assertThat(kept.get(0)).isGreaterThan(total - kept.size() - 300L);
    }

    @Test
    @BuiltInEngineOnly("needs two shards")
    void oldKeysOnOneShardAreEvictedBeforeNewKeysOnAnother() {
        var map = map("two tags").withMaxSize(3_000);
        int oldShard = cluster.shardOf(map.storeKey("{old}"));
        String tag = IntStream.range(0, 100)
                .mapToObj(i -> "{new" + i + "}")
                .filter(candidate -> cluster.shardOf(map.storeKey(candidate)) != oldShard)
                .findFirst()
                .orElseThrow();
        write(map, i -> "{old}" + i, 0, 3_000);
        write(map, i -> tag + i, 3_000, 3_600);

        assertThat(awaitEviction(map, 3_000).stream().filter(i -> i >= 3_000)).hasSize(600);
    }

    @Test
    void aPolicyLearnsToKeepTheEntriesThatAnotherNodeWillRead() {
        var map = map("pending");
        map.setPolicy(MapPolicy.none().withMaxSize(200));
        var reader = cluster.node(1).map(map.name(), Codecs.utf8(), Codecs.int64());
        write(map, Integer::toString, 0, 90);
        for (int first = 0; first < 600; first += 30) {
            write(map, Integer::toString, first + 90, first + 120);
            awaitEviction(map, 200);
            List<String> due = IntStream.range(first, first + 30)
                    .mapToObj(Integer::toString)
                    .toList();
            // Several reads make the entries look popular, although they are dead afterwards.
            for (int read = 0; read < 4; read++) {
                assertThat(reader.getAll(due)).hasSizeGreaterThanOrEqualTo(first < 450 ? 0 : 30);
            }
        }
    }

    private static DistributedMap<String, Long> map(String name) {
        return cluster.node(0).map(name, Codecs.utf8(), Codecs.int64());
    }

    private static void write(DistributedMap<String, Long> map, IntFunction<String> keys, int from, int to) {
        Map<String, Long> entries = new LinkedHashMap<>();
        IntStream.range(from, to).forEach(i -> entries.put(keys.apply(i), (long) i));
        map.putAll(entries);
    }

    private static List<Long> awaitEviction(DistributedMap<String, Long> map, int maxSize) {
        await().atMost(Duration.ofSeconds(60))
                .until(() -> map.size() <= maxSize
                        && cluster.node(0)
                                .coordination()
                                .holder("ekv.eviction:" + map.name())
                                .isEmpty());
        return map.asMap().values().stream().sorted().toList();
    }
}
