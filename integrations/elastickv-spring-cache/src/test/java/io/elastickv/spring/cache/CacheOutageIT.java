package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/** Cuts an instance off from the cluster. The request timeout is longer than the test, so no call may wait for it. */
@Tag("ci")
@Timeout(150)
class CacheOutageIT {
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final Map<String, CacheSettings> CACHES = Map.of(
            "near",
                    CacheSettings.defaults()
                            .withNearCache(NearCacheOptions.defaults().withMaxStaleness(Duration.ofHours(1))),
            "background", CacheSettings.defaults().withBackgroundWrites(),
            "flooded in background", CacheSettings.defaults().withBackgroundWrites(),
            "unevictable", CacheSettings.defaults().withEvictable(false));

    private static LocalCluster.Builder cluster() {
        return LocalCluster.builder().shards(2).requestTimeout(Duration.ofMinutes(10));
    }

    private static ElastickvCacheManager managerOf(ElastickvNode node) {
        return new ElastickvCacheManager(node, CacheSettings.defaults(), CACHES);
    }

    @Test
    void callsFailAtOnceAndFailedChangesLeaveNoOutdatedEntry() {
        try (LocalCluster cluster = cluster()
                        .customize((i, node) -> {
                            if (i == 0) {
                                node.failFast();
                            }
                        })
                        .startAndAwaitReady();
                var cutOff = managerOf(cluster.node(0));
                var other = managerOf(cluster.node(1))) {
            List<String> names = List.of("plain", "near", "background", "cleared");
            for (String name : names) {
                Stream.of("evicted", "replaced", "kept")
                        .forEach(key -> other.getCache(name).put(key, "old"));
                await().atMost(WAIT)
                        .until(() -> cutOff.getCache(name).get("kept") != null
                                && cutOff.getCache(name).get("replaced") != null
                                && cutOff.getCache(name).get("evicted") != null);
            }
            other.getCache("plain").putIfAbsent("state", "old");
            other.getCache("plain").putIfAbsent("rewritten state", "old");
            List<String> withState = List.of("plain", "background", "cleared", "unevictable");
            withState.forEach(name -> other.getCache(name).putIfAbsent("evicted state", "old"));
            other.getCache("flooded").put("evicted", "old");
            // This key is too long for the room that the keys of the failed background writes leave.
            String longKey = "x".repeat(40_000);
            other.getCache("flooded in background").putIfAbsent(longKey, "old");
            await().atMost(WAIT)
                    .until(() -> cutOff.getCache("near").get("kept") != null
                            && cutOff.nearCacheStatistics("near").orElseThrow().hits() > 0);
            for (String name : withState) {
                var map = cluster.node(0).map("spring.cache." + name, Codecs.utf8(), Codecs.bytes());
                await().atMost(WAIT)
                        .until(() -> cluster.node(0)
                                .store()
                                .get(map.storeKey(CacheKeys.text("evicted state")), ReadConsistency.local())
                                .isPresent());
            }

            cluster.isolate(0);
            Cache plain = cutOff.getCache("plain");
            var plainMap = cluster.node(0).map("plain", Codecs.utf8(), Codecs.utf8());
            fails(() -> plain.get("kept"));
            fails(() -> plain.get("kept", () -> "loaded"));
            fails(() -> plainMap.put("key", "value"));
            assertThatThrownBy(plain.retrieve("kept")::join).hasCauseInstanceOf(UnavailableException.class);
            fails(() -> plain.put("state", "new"));
            // This put follows a failed read and changes nothing, so the entry must survive.
            fails(() -> plain.put("kept", "old"));
            fails(() -> plain.evict("evicted state"));
            fails(() -> cutOff.getCache("unevictable").evict("evicted state"));
            fails(() -> plain.evict("rewritten state"));
            other.getCache("plain").put("rewritten state", "new");
            for (String name : List.of("plain", "near")) {
                fails(() -> cutOff.getCache(name).evict("evicted"));
                fails(() -> cutOff.getCache(name).put("replaced", "new"));
                fails(() -> cutOff.getCache(name).get("evicted"));
                fails(() -> cutOff.getCache(name).get("replaced"));
            }
            cutOff.getCache("background").evict("evicted");
            cutOff.getCache("background").put("replaced", "new");
            cutOff.getCache("background").evict("evicted state");
            // An entry that has the value of a failed put must not survive a later clear.
            fails(() -> cutOff.getCache("cleared").put("later copy", "old"));
            other.getCache("cleared").put("later copy", "old");
            fails(cutOff.getCache("cleared")::clear);
            await().atMost(WAIT).until(() -> cutOff.statistics("background").skippedPuts() == 1);
            other.getCache("cleared").putIfAbsent("later state", "new");

            Cache flooded = cutOff.getCache("flooded");
            IntStream.range(0, 1_200).forEach(i -> fails(() -> flooded.evict(i + "x".repeat(900))));
            fails(() -> flooded.evict("evicted"));
            failMoreWritesThanAreRemembered(cutOff, "flooded in background");
            cutOff.getCache("flooded in background").evict(longKey);
            assertThat(cutOff.getCache("near").get("kept", String.class)).isEqualTo("old");

            cluster.heal();
            for (String name : names) {
                // The first read that succeeds must not find the old value.
                assertThat(await().atMost(WAIT)
                                .ignoreException(UnavailableException.class)
                                .until(
                                        () -> Optional.ofNullable(
                                                cutOff.getCache(name).get("replaced")),
                                        any -> true))
                        .isEmpty();
                await().atMost(WAIT)
                        .until(() -> other.getCache(name).get("evicted") == null
                                && other.getCache(name).get("replaced") == null);
            }
            await().atMost(WAIT)
                    .until(() -> other.getCache("cleared").get("kept") == null
                            && other.getCache("flooded").get("evicted") == null
                            && other.getCache("flooded in background").get(longKey) == null);
            for (String name : withState) {
                await(name).atMost(WAIT).until(() -> other.getCache(name).get("evicted state") == null);
            }
            // A read on the instance that was cut off waits for the removals from the key's slot.
            assertThat(plain.get("rewritten state", String.class)).isEqualTo("new");
            assertThat(cutOff.getCache("cleared").get("later copy")).isNull();
            assertThat(cutOff.getCache("cleared").get("later state", String.class))
                    .isEqualTo("new");
            assertThat(plain.get("state", String.class)).isEqualTo("old");
            assertThat(plain.get("kept", String.class)).isEqualTo("old");
            plain.put("evicted", "new");
            assertThat(other.getCache("plain").get("evicted", String.class)).isEqualTo("new");
        }
    }

    @Test
    void changesThatFailAfterACommitLeaveNoOutdatedState() {
        CacheSettings settings = CacheSettings.defaults().withEvictable(false).withTransactionAwareness();
        List<String> names = List.of("replaced", "evicted", "cleared");
        try (LocalCluster cluster = cluster().startAndAwaitReady();
                var cutOff = new ElastickvCacheManager(cluster.node(0), settings);
                var other = new ElastickvCacheManager(cluster.node(1), settings)) {
            cluster.isolate(0);
            for (String name : names) {
                await().atMost(WAIT)
                        .ignoreException(ElastickvException.class)
                        .untilAsserted(() -> other.getCache(name).put("key", "old"));
            }

            TransactionSynchronizationManager.initSynchronization();
            TransactionSynchronizationManager.setActualTransactionActive(true);
            try {
                cutOff.getCache("replaced").put("key", "new");
                cutOff.getCache("evicted").evict("key");
                cutOff.getCache("cleared").clear();
                TransactionSynchronizationUtils.triggerAfterCommit();
            } finally {
                TransactionSynchronizationManager.clear();
            }

            cluster.heal();
            for (String name : names) {
                await(name).atMost(WAIT).until(() -> other.getCache(name).get("key") == null);
            }
        }
    }

    @Test
    void theEntriesOfAHealthyShardStayInUse() {
        try (LocalCluster cluster = cluster()
                        .customize((i, node) -> node.replicationFactor(1))
                        .startAndAwaitReady();
                var manager = managerOf(cluster.node(cluster.awaitLeaderOf(0)))) {
            var map = cluster.node(0).map("spring.cache.plain", Codecs.utf8(), Codecs.bytes());
            Map<Boolean, List<String>> keys = IntStream.range(0, 40)
                    .mapToObj(i -> "key" + i)
                    .collect(Collectors.partitioningBy(key -> cluster.shardOf(map.storeKey(CacheKeys.text(key))) == 0));
            Cache cache = manager.getCache("plain");
            keys.get(true).forEach(key -> cache.put(key, "old"));

            cluster.isolate(cluster.awaitLeaderOf(1));
            keys.get(false).forEach(key -> fails(() -> cache.put(key, "new")));
            fails(cache::clear);

            // The lock of a load may be in the unavailable shard.
            keys.get(true)
                    .forEach(key -> assertThat(cache.get(key, () -> "loaded")).isEqualTo("loaded"));
            keys.get(true)
                    .forEach(key -> assertThat(cache.get(key, String.class)).isEqualTo("loaded"));
        }
    }

    /** Lets background puts with over 32 MiB of keys fail. Small batches keep the queue of writes within its limit. */
    private static void failMoreWritesThanAreRemembered(ElastickvCacheManager manager, String name) {
        String padding = "x".repeat(30_000);
        for (int batch = 1; batch <= 5; batch++) {
            int total = 250 * batch;
            IntStream.range(total - 250, total)
                    .forEach(i -> manager.getCache(name).put(i + padding, "new"));
            await().atMost(WAIT)
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> manager.statistics(name).skippedPuts() == total);
        }
    }

    private static void fails(Runnable call) {
        assertThatThrownBy(call::run).isInstanceOf(ElastickvException.class);
    }
}
