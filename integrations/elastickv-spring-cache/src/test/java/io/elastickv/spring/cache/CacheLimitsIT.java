package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.Ballast;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;

/**
 * Tests expiry after access and size limits in bytes. Also tests that caches cannot fill a node with a capacity of
 * about 11 MiB.
 */
@Timeout(180)
class CacheLimitsIT {
    private static final CacheSettings DEFAULTS = CacheSettings.defaults();
    private static final byte[] LARGE = new byte[100_000];

    // Each test needs its own node, because a node frees cleared data late and briefly remembers its room for caches.
    private final LocalCluster cluster = Ballast.smallCluster(1);
    private final ElastickvNode node = cluster.node(0);

    private final String name = UUID.randomUUID().toString();
    private final List<ElastickvCacheManager> managers = new ArrayList<>();

    @AfterEach
    void stop() {
        managers.forEach(ElastickvCacheManager::close);
        cluster.close();
    }

    private Cache cache(CacheSettings settings) {
        managers.add(new ElastickvCacheManager(node, settings));
        return managers.get(managers.size() - 1).getCache(name);
    }

    private DistributedMap<String, Bytes> stored() {
        return node.map("spring.cache." + name, Codecs.utf8(), Codecs.bytes());
    }

    private KeyInfo metadata(String key) {
        return node.store().metadata(stored().storeKey(CacheKeys.text(key))).orElseThrow();
    }

    private void age(String key, Duration left) {
        stored().expire(CacheKeys.text(key), Expiry.after(left));
    }

    private long minutesLeft(String key) {
        return metadata(key).timeToLive().orElseThrow().toMinutes();
    }

    @Test
    void aReadExtendsAnAgedEntryButNotAFreshEntry() {
        Cache cache = cache(DEFAULTS.withTimeToIdle(Duration.ofHours(8)));
        List.of("fresh", "aged", "unread").forEach(key -> cache.put(key, "v"));
        KeyInfo written = metadata("fresh");
        age("aged", Duration.ofHours(1));
        age("unread", Duration.ofHours(1));

        IntStream.range(0, 20).forEach(i -> cache.get("fresh"));
        cache.get("aged");

        await().atMost(Duration.ofSeconds(60)).until(() -> minutesLeft("aged") > 9 * 60);
        assertThat(minutesLeft("unread")).isLessThanOrEqualTo(60);
        assertThat(minutesLeft("fresh")).isBetween(9 * 60L, 10 * 60L);
        assertThat(metadata("fresh").expiresAt()).isEqualTo(written.expiresAt());
    }

    @Test
    void readsDoNotExtendAnEntryBeyondItsTimeToLive() {
        Cache cache = cache(DEFAULTS.withTimeToIdle(Duration.ofHours(8)).withTimeToLive(Duration.ofHours(4)));
        cache.put("k", "v");
        age("k", Duration.ofHours(1));

        assertThat(cache.get("k", String.class)).isEqualTo("v");

        await().atMost(Duration.ofSeconds(60)).until(() -> minutesLeft("k") > 60);
        assertThat(minutesLeft("k")).isBetween(230L, 245L);
    }

    @Test
    void aCacheStaysWithinItsLimitInBytes() {
        long limit = 1_000_000;
        Cache cache = cache(DEFAULTS.withMaxBytes(limit));
        IntStream.range(0, 100).forEach(key -> cache.put(key, "small"));
        IntStream.range(100, 130).forEach(key -> cache.get(key, () -> LARGE));

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(
                        () -> assertThat(StreamSupport.stream(stored().entries().spliterator(), false)
                                        .mapToLong(entry -> entry.getValue().length())
                                        .sum())
                                .isBetween(1L, limit));

        cache.put("k", "old");
        cache.put("k", new byte[(int) limit]);
        assertThat(cache.get("k")).isNull();
    }

    @Test
    void aCacheWithDefaultSettingsLeavesRoomForOtherDataAndSmallCaches() throws Exception {
        Cache cache = cache(DEFAULTS);
        Cache small = managers.get(0).getCache("small");
        small.put("k", "v");
        var sessions = node.map("sessions", Codecs.utf8(), Codecs.bytes());
        for (int key = 0; key < 150; key++) {
            cache.put(key, LARGE);
            sessions.put("session", Bytes.utf8("request " + key));
        }
        node.coordination().mutex("job").acquire().close();
        assertThat(stored().size()).isBetween(1L, 100L);
        assertThat(small.get("k", String.class)).isEqualTo("v");
    }

    @Test
    void claimedKeysSurviveAFloodOfTheirCache() {
        Cache cache = cache(DEFAULTS);
        IntStream.range(0, 10)
                .forEach(key -> assertThat(cache.putIfAbsent(key, "pending")).isNull());
        IntStream.range(0, 5).forEach(key -> cache.put(key, "done"));
        IntStream.range(10, 200).forEach(key -> cache.put(key, LARGE));

        assertThat(IntStream.range(0, 10))
                .allSatisfy(key -> assertThat(cache.get(key, String.class)).isEqualTo(key < 5 ? "done" : "pending"));
    }

    @Test
    void stateLeavesTheLastRoomOfANodeToOtherData() {
        Cache cache = cache(DEFAULTS);
        Cache background = cache(DEFAULTS.withBackgroundWrites());
        cache.putIfAbsent("claimed", "pending");
        assertThatThrownBy(() -> IntStream.range(0, 400).forEach(key -> cache.putIfAbsent(key, LARGE)))
                .isInstanceOf(OverloadedException.class)
                .hasMessageContaining("elastickv.cache.caches." + name + ".evictable");

        byte[] larger = new byte[300_000];
        assertThatThrownBy(() -> cache.put("claimed", larger)).isInstanceOf(OverloadedException.class);
        background.put("claimed", larger);
        assertThat(background.putIfAbsent("claimed", "second").get()).isEqualTo("pending");
        cache.put(0, LARGE);
        node.store().put(Bytes.utf8("other"), Bytes.copyOf(LARGE));
        assertThat(node.admin().memory(Duration.ofSeconds(60)).get(0).full()).isFalse();
    }

    @Test
    void aManagerKnowsTheCachesOfEarlierInstancesWithoutChangingTheirRules() {
        cache(DEFAULTS.withEvictable(false)).put("k", "v");
        var rules = NodeInternals.of(node);
        await().atMost(Duration.ofSeconds(60))
                .until(() -> rules.size(HiddenKeys.SETTING).join() == 1);
        managers.remove(0).close();
        node.map("other", Codecs.utf8(), Codecs.utf8()).put("k", "v");

        try (var later = new ElastickvCacheManager(node, DEFAULTS)) {
            assertThat(later.getCacheNames()).contains(name).noneMatch(listed -> listed.endsWith("other"));
            later.getCache(name).clear();
            assertThat(stored().size()).isZero();
            assertThat(rules.size(HiddenKeys.SETTING).join()).isEqualTo(1);

            later.getCache(name).get("k");
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> rules.size(HiddenKeys.SETTING).join() == 0);
        }
    }

    @Test
    void aCacheWithoutEvictionRefusesAPutOnAFullNode() {
        Cache cache = cache(DEFAULTS.withEvictable(false));
        IntStream.range(0, 20).forEach(key -> cache.put(key, LARGE));
        Ballast.fill(cluster);

        assertThatThrownBy(() -> cache.put(0, new byte[200_000])).isInstanceOf(OverloadedException.class);
        assertThat(cache.get("k", () -> "loaded")).isEqualTo("loaded");
        assertThat(stored().size()).isEqualTo(20);
    }

    @Test
    void aCacheStoresValuesAgainAfterAFullNodeIsCleared() {
        Cache cache = cache(DEFAULTS);
        Ballast.fill(cluster);
        cache.put("copy", LARGE);
        assertThat(cache.get("copy")).isNull();
        assertThatThrownBy(() -> cache.putIfAbsent("state", LARGE)).isInstanceOf(OverloadedException.class);

        node.store().clear();

        await().atMost(Duration.ofSeconds(60))
                .ignoreExceptionsInstanceOf(OverloadedException.class)
                .untilAsserted(() -> {
                    cache.put("copy", LARGE);
                    cache.putIfAbsent("state", LARGE);
                    assertThat(stored().size()).isEqualTo(2);
                });
    }

    @Test
    void aRefusedBackgroundPutRemovesACopyButKeepsState() {
        Cache cache = cache(DEFAULTS.withBackgroundWrites());
        cache.put("copy", "outdated");
        cache.putIfAbsent("claimed", "pending");
        await().atMost(Duration.ofSeconds(60)).until(() -> stored().size() == 2);
        Ballast.fill(cluster);

        cache.put("claimed", LARGE);
        cache.put("copy", LARGE);

        assertThat(cache.putIfAbsent("claimed", "second"))
                .extracting(Cache.ValueWrapper::get)
                .isEqualTo("pending");
        await().atMost(Duration.ofSeconds(60)).until(() -> stored().size() == 1);
    }

    @Test
    void aFullNodeServesLoadsAndDropsOutdatedValues() {
        Cache cache = cache(DEFAULTS);
        cache.put("k", "old");
        Ballast.fill(cluster);

        cache.put("k", "longer");

        assertThat(cache.get("k")).isNull();
        assertThat(cache.get("k", () -> "loaded")).isEqualTo("loaded");
        assertThat(cache.retrieve("k", () -> completedFuture("loaded")).join()).isEqualTo("loaded");
        assertThat(managers.get(0).statistics(name).skippedPuts()).isEqualTo(3);
    }
}
