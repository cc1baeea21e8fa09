package io.elastickv.jcache;

import static java.util.concurrent.TimeUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.ReleasedDataContract;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.expiry.CreatedExpiryPolicy;
import javax.cache.expiry.Duration;

/** The JCache entries that release 0.1.0 stored. */
final class ReleasedCachesIT extends ReleasedDataContract {
    private static final LocalDate DAY = LocalDate.of(2026, 1, 2);

    ReleasedCachesIT() {
        super(3, 1);
    }

    @Override
    protected void write(ElastickvNode node, Properties notes) {
        try (CacheManager manager = managerOf(node)) {
            Cache<String, LocalDate> serialized = serialized(manager);
            serialized.putAll(Map.of("kept", DAY, "replaced", DAY, "removed", DAY));
            serialized.replace("replaced", DAY.plusDays(1));
            serialized.remove("removed");
            encoded(manager).putAll(Map.of("one", 1L, "two", 2L));
        }
    }

    @Override
    protected void check(ElastickvNode node, Properties notes, Source source) {
        try (CacheManager manager = managerOf(node)) {
            Cache<String, LocalDate> serialized = serialized(manager);
            assertThat(serialized.get("kept")).isEqualTo(DAY);
            assertThat(serialized.containsKey("removed")).isFalse();
            assertThat(entriesOf(serialized)).isEqualTo(Map.of("kept", DAY, "replaced", DAY.plusDays(1)));

            Cache<String, Long> encoded = encoded(manager);
            assertThat(entriesOf(encoded)).isEqualTo(Map.of("one", 1L, "two", 2L));
            assertThat(encoded.putIfAbsent("one", 5L)).isFalse();
            assertThat(encoded.replace("one", 1L, 5L)).isTrue();
            assertThat(encoded.getAndRemove("one")).isEqualTo(5L);
            encoded.put("one", 1L);
        }
    }

    private static <K, V> Map<K, V> entriesOf(Cache<K, V> cache) {
        Map<K, V> entries = new HashMap<>();
        cache.forEach(entry -> entries.put(entry.getKey(), entry.getValue()));
        return entries;
    }

    private static Cache<String, LocalDate> serialized(CacheManager manager) {
        return manager.createCache(
                "serialized", new MutableConfiguration<String, LocalDate>().setTypes(String.class, LocalDate.class));
    }

    private static Cache<String, Long> encoded(CacheManager manager) {
        return manager.createCache(
                "encoded",
                new CodecConfiguration<>(Codecs.utf8(), Codecs.int64())
                        .setExpiryPolicyFactory(CreatedExpiryPolicy.factoryOf(new Duration(DAYS, 36_500))));
    }

    private static CacheManager managerOf(ElastickvNode node) {
        Properties properties = new Properties();
        properties.putAll(Map.of(ElastickvCachingProvider.NODE, node));
        return new ElastickvCachingProvider().getCacheManager(null, null, properties);
    }
}
