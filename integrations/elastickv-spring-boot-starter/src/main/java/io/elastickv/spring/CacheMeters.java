package io.elastickv.spring;

import io.elastickv.api.NearCacheStatistics;
import io.elastickv.spring.cache.CacheStatistics;
import io.elastickv.spring.cache.ElastickvCacheManager;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import java.util.function.ToLongFunction;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.cache.CacheManager;

/**
 * Publishes the statistics of the caches of all Elastickv cache managers, including caches that are created later. The
 * standard cache meters get the same tags as the meters of Spring Boot's own caches. Prometheus requires all meters
 * with one name to have the same set of tags.
 */
record CacheMeters(ListableBeanFactory beans) implements MeterBinder {
    private static final String SUFFIX = "cachemanager";

    @Override
    public void bindTo(MeterRegistry registry) {
        beans.getBeansOfType(CacheManager.class).forEach((beanName, bean) -> {
            if (bean instanceof ElastickvCacheManager manager) {
                manager.onCacheCreated(cache -> new OfCache(
                                registry,
                                manager,
                                cache,
                                Tags.of("cache", cache, "name", cache, "cache.manager", managerTag(beanName)))
                        .register());
            }
        });
    }

    /** Shortens a bean name in the way that Spring Boot does. */
    private static String managerTag(String beanName) {
        int length = beanName.length() - SUFFIX.length();
        return length > 0 && beanName.toLowerCase(Locale.ROOT).endsWith(SUFFIX)
                ? beanName.substring(0, length)
                : beanName;
    }

    private record OfCache(MeterRegistry registry, ElastickvCacheManager manager, String cache, Tags tags) {
        void register() {
            count("cache.gets", tags.and("result", "hit"), CacheStatistics::hits);
            count("cache.gets", tags.and("result", "miss"), CacheStatistics::misses);
            count("cache.puts", tags, CacheStatistics::puts);
            count("cache.evictions", tags, CacheStatistics::evictions);
            count("elastickv.cache.puts.skipped", tags, CacheStatistics::skippedPuts);
            count("elastickv.cache.unreadable", tags, CacheStatistics::unreadableEntries);
            if (manager.nearCacheStatistics(cache).isPresent()) {
                countNear("gets", tags.and("result", "hit"), NearCacheStatistics::hits);
                countNear("gets", tags.and("result", "miss"), NearCacheStatistics::misses);
                countNear("evictions", tags, NearCacheStatistics::evictions);
                countNear("invalidations", tags, NearCacheStatistics::invalidations);
                measureNear("entries", NearCacheStatistics::entries);
                measureNear("bytes", NearCacheStatistics::bytes);
            }
        }

        private void count(String meter, Tags all, ToLongFunction<CacheStatistics> value) {
            FunctionCounter.builder(meter, manager, source -> (double) value.applyAsLong(source.statistics(cache)))
                    .tags(all)
                    .register(registry);
        }

        private void countNear(String meter, Tags all, ToLongFunction<NearCacheStatistics> value) {
            FunctionCounter.builder("elastickv.cache.near." + meter, manager, source -> near(value))
                    .tags(all)
                    .register(registry);
        }

        private void measureNear(String meter, ToLongFunction<NearCacheStatistics> value) {
            Gauge.builder("elastickv.cache.near." + meter, manager, source -> near(value))
                    .tags(tags)
                    .register(registry);
        }

        private double near(ToLongFunction<NearCacheStatistics> value) {
            return (double) value.applyAsLong(manager.nearCacheStatistics(cache).orElseThrow());
        }
    }
}
