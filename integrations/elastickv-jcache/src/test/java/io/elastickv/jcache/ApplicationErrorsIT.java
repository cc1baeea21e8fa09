package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableCacheEntryListenerConfiguration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import javax.cache.integration.CacheLoader;
import javax.cache.integration.CompletionListenerFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** An {@link Error} of a loader or a listener affects only the call that has thrown the error. */
class ApplicationErrorsIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static LocalCluster cluster;
    private static CacheManager manager;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady();
        var properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, cluster.node(0)));
        manager = new ElastickvCachingProvider().getCacheManager(null, null, properties);
    }

    @AfterAll
    static void stop() {
        manager.close();
        cluster.close();
    }

    private static final class BrokenLoader implements CacheLoader<String, String> {
        @Override
        public String load(String key) {
            throw new NoClassDefFoundError("on purpose");
        }

        @Override
        public Map<String, String> loadAll(Iterable<? extends String> keys) {
            throw new NoClassDefFoundError("on purpose");
        }
    }

    @Test
    void loadAllReportsAnErrorOfTheLoader() {
        Cache<String, String> cache = manager.createCache(
                "loads", new MutableConfiguration<String, String>().setCacheLoaderFactory(BrokenLoader::new));
        var done = new CompletionListenerFuture();
        cache.loadAll(Set.of("k"), false, done);
        assertThat(done)
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withRootCauseInstanceOf(NoClassDefFoundError.class);
    }

    @Test
    void aListenerThatThrowsAnErrorGetsTheFollowingEvents() {
        List<String> created = new CopyOnWriteArrayList<>();
        CacheEntryCreatedListener<String, String> listener = events -> {
            events.forEach(event -> created.add(event.getKey()));
            throw new NoClassDefFoundError("on purpose");
        };
        Cache<String, String> cache = manager.createCache("events", new MutableConfiguration<String, String>());
        cache.registerCacheEntryListener(
                new MutableCacheEntryListenerConfiguration<String, String>(() -> listener, null, false, false));
        cache.put("a", "1");
        cache.put("b", "2");
        await().atMost(PATIENCE).until(() -> created.size() == 2);
    }
}
