package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.IntStream;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Cuts an instance off from the cluster. The request timeout is longer than the test, so no call may wait for it. */
@Tag("ci")
@Timeout(150)
class JCacheOutageIT {
    private static final Duration WAIT = Duration.ofSeconds(60);

    @Test
    void callsFailAtOnceAndFailedChangesLeaveNoOutdatedEntry() {
        try (LocalCluster cluster = LocalCluster.builder()
                        .shards(2)
                        .requestTimeout(Duration.ofMinutes(10))
                        .startAndAwaitReady();
                CacheManager first = managerOf(cluster.node(0));
                CacheManager second = managerOf(cluster.node(1))) {
            Cache<String, String> cutOff = open(first, "cache");
            Cache<String, String> other = open(second, "cache");
            Cache<String, String> cleared = open(first, "cleared");
            Cache<String, String> otherCleared = open(second, "cleared");
            Set<String> changed = Set.of("removed", "replaced", "bulk");
            changed.forEach(key -> cutOff.put(key, "old"));
            cutOff.put("kept", "old");
            cutOff.putIfAbsent("state", "old");
            cleared.put("key", "old");
            cutOff.putIfAbsent("removed state", "old");
            cutOff.putIfAbsent("rewritten state", "old");
            awaitEarlierWrites(cluster.node(0).store());

            cluster.isolate(0);
            List<Runnable> calls = List.of(
                    () -> cutOff.remove("removed"),
                    () -> cutOff.remove("removed state"),
                    () -> cutOff.remove("rewritten state"),
                    () -> cutOff.get("kept"),
                    () -> cutOff.putIfAbsent("kept", "new"),
                    () -> cutOff.put("replaced", "new"),
                    () -> cutOff.putAll(Map.of("bulk", "new")),
                    () -> cutOff.replace("state", "old", "new"),
                    () -> cutOff.getAndRemove("state"),
                    cleared::clear);
            calls.forEach(call -> assertThatThrownBy(call::run).isInstanceOf(CacheException.class));
            other.put("rewritten state", "new");

            cluster.heal();
            // The first read that succeeds must not find an old value.
            assertThat(await().atMost(WAIT)
                            .ignoreException(CacheException.class)
                            .until(() -> cutOff.getAll(changed), any -> true))
                    .isEmpty();
            await().atMost(WAIT).until(() -> other.getAll(changed).isEmpty() && !otherCleared.containsKey("key"));
            assertThat(other.getAll(Set.of("kept", "state"))).isEqualTo(Map.of("kept", "old", "state", "old"));
            assertThat(cutOff.getAll(Set.of("removed state", "rewritten state")))
                    .isEqualTo(Map.of("rewritten state", "new"));
        }
    }

    /** Waits until the local replicas have applied the earlier writes. The keys are spread over both shards. */
    private static void awaitEarlierWrites(KeyValueStore store) {
        List<Bytes> keys =
                IntStream.range(0, 16).mapToObj(i -> Bytes.utf8("key" + i)).toList();
        keys.forEach(key -> store.put(key, Bytes.empty()));
        await().atMost(WAIT)
                .until(() -> keys.stream()
                        .allMatch(key -> store.get(key, ReadConsistency.local()).isPresent()));
    }

    private static CacheManager managerOf(ElastickvNode node) {
        var properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, node));
        return new ElastickvCachingProvider().getCacheManager(null, null, properties);
    }

    private static Cache<String, String> open(CacheManager manager, String name) {
        return manager.createCache(name, new MutableConfiguration<String, String>());
    }
}
