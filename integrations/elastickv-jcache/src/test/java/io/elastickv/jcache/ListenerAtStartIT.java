package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableCacheEntryListenerConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("ci")
class ListenerAtStartIT {
    @Test
    void listenersCanBeRegisteredBeforeTheClusterHasFormed() {
        // Each registration waits for the request timeout.
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(2)
                .requestTimeout(Duration.ofSeconds(5))
                .startAndAwaitReady()) {
            for (int i = 0; i < 3; i++) {
                cluster.stop(i);
                cluster.wipe(i);
            }
            var properties = new Properties();
            properties.put(ElastickvCachingProvider.NODE, cluster.restart(0));
            try (CacheManager manager = new ElastickvCachingProvider().getCacheManager(null, null, properties)) {
                Cache<String, Long> cache =
                        manager.createCache("early", new CodecConfiguration<>(Codecs.utf8(), Codecs.int64()));
                List<String> withOldValues = listen(cache, true);
                List<String> withoutOldValues = listen(cache, false);

                cluster.restart(1);
                cluster.restart(2);
                cluster.awaitReady();
                cache.put("k", 1L);

                await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
                    assertThat(withOldValues).containsExactly("k");
                    assertThat(withoutOldValues).containsExactly("k");
                });
            }
        }
    }

    private static List<String> listen(Cache<String, Long> cache, boolean oldValues) {
        List<String> created = new CopyOnWriteArrayList<>();
        CacheEntryCreatedListener<String, Long> listener = events -> events.forEach(e -> created.add(e.getKey()));
        cache.registerCacheEntryListener(
                new MutableCacheEntryListenerConfiguration<>(() -> listener, null, oldValues, false));
        return created;
    }
}
