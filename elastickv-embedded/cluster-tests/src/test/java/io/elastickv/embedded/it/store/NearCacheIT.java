package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.NearCache;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class NearCacheIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final NearCacheOptions LASTING = NearCacheOptions.defaults().withMaxStaleness(Duration.ofDays(1));

    private static LocalCluster cluster;
    private static ElastickvNode client;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(1).requestTimeout(PATIENCE).startAndAwaitReady();
        client = cluster.startClient("client");
        client.awaitReady(PATIENCE);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static DistributedMap<String, String> strings(ElastickvNode node, String name) {
        return node.map(name, Codecs.utf8(), Codecs.utf8());
    }

    /** Waits until the near cache has a hit for the key. A hit is recognized by two reads returning the same object. */
    private static void awaitHit(NearCache<String, String> cache, String key) {
        await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(ElastickvException.class)
                .untilAsserted(() -> assertThat(cache.get(key)).isPresent().isSameAs(cache.get(key)));
    }

    @Test
    void aHitWithACopiedKeyEncodesNothingAndFollowsChanges() {
        AtomicInteger encoded = new AtomicInteger();
        Codec<String> counting = Codecs.of(
                "String",
                key -> {
                    encoded.incrementAndGet();
                    return Bytes.utf8(key);
                },
                Bytes::toUtf8);
        strings(cluster.node(0), "copied").put("k", "1");
        try (var cache = client.map("copied", counting, Codecs.utf8()).nearCache(LASTING.withKeyCopier(key -> key))) {
            awaitHit(cache, "k");
            encoded.set(0);
            long hits = cache.statistics().hits();
            assertThat(cache.get("k")).contains("1");
            assertThat(cache.getAsync("k")).isCompletedWithValue(Optional.of("1"));
            assertThat(encoded).hasValue(0);
            assertThat(cache.statistics().hits()).isEqualTo(hits + 2);

            strings(cluster.node(0), "copied").put("k", "2");
            await().atMost(PATIENCE).until(() -> cache.getAsync("k").join().equals(Optional.of("2")));
            assertThat(cache.statistics().invalidations()).isPositive();
        }
    }

    @Test
    void anUnreadableValueFailsTheReadAndIsNotCached() {
        strings(client, "unreadable").put("k", "text");
        try (var cache = client.map("unreadable", Codecs.utf8(), Codecs.int64()).cached(10)) {
            assertThatThrownBy(() -> cache.get("k")).isInstanceOf(CodecException.class);
            assertThatThrownBy(() -> cache.getAsync("k").join()).hasCauseInstanceOf(CodecException.class);
            assertThat(cache.statistics().entries()).isZero();
        }
    }

    @Test
    void aNodeThatIsCutOffStopsServingAtTheStalenessLimitAndAtTheExpiry() {
        Duration limit = Duration.ofSeconds(1);
        DistributedMap<String, String> map = strings(client, "cut");
        DistributedMap<String, String> impatient = map.withTimeout(Duration.ofMillis(500));
        map.put("k", "1");
        map.put("expiring", "1");
        try (var limited = impatient.nearCache(LASTING.withMaxStaleness(limit));
                var lasting = impatient.nearCache(LASTING)) {
            awaitHit(limited, "k");
            awaitHit(lasting, "k");
            map.expire("expiring", Expiry.after(limit));
            await().atMost(PATIENCE).ignoreExceptions().until(() -> lasting.get("expiring") != null);
            cluster.stop(0);
            try {
                await().atMost(PATIENCE)
                        .untilAsserted(() ->
                                assertThatThrownBy(() -> limited.get("k")).isInstanceOf(ElastickvException.class));
                // On a slow machine, the entry may have expired before the cache read the entry. The cache then
                // remembers that the key is absent.
                await().atMost(PATIENCE)
                        .until(() -> lasting.getAsync("expiring")
                                .exceptionally(failure -> Optional.empty())
                                .join()
                                .isEmpty());
                assertThat(lasting.get("k")).contains("1");
            } finally {
                cluster.restart(0).awaitReady(PATIENCE);
            }
        }
    }
}
