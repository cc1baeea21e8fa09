package io.elastickv.micrometer;

import io.elastickv.api.NearCache;
import io.elastickv.api.NearCacheStatistics;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.function.ToDoubleFunction;

/** Publishes the statistics of a near cache. */
record NearCacheMeters(NearCache<?, ?> cache, Tags tags) implements MeterBinder {

    @Override
    public void bindTo(MeterRegistry registry) {
        String reads = "Reads of the near cache";
        counter(registry, "gets", reads, tags.and("result", "hit"), NearCacheStatistics::hits);
        counter(registry, "gets", reads, tags.and("result", "miss"), NearCacheStatistics::misses);
        counter(registry, "evictions", "Entries that the near cache evicted", tags, NearCacheStatistics::evictions);
        counter(
                registry,
                "invalidations",
                "Entries that were removed because they changed",
                tags,
                NearCacheStatistics::invalidations);
        gauge(registry, "entries", "Entries in the near cache", NearCacheStatistics::entries);
        gauge(registry, "bytes", "Size of the entries in the near cache", NearCacheStatistics::bytes);
    }

    private void gauge(
            MeterRegistry registry, String name, String description, ToDoubleFunction<NearCacheStatistics> value) {
        Gauge.builder("elastickv.cache.near." + name, cache, of -> value.applyAsDouble(of.statistics()))
                .description(description)
                .tags(tags)
                .register(registry);
    }

    private void counter(
            MeterRegistry registry,
            String name,
            String description,
            Tags allTags,
            ToDoubleFunction<NearCacheStatistics> value) {
        FunctionCounter.builder("elastickv.cache.near." + name, cache, of -> value.applyAsDouble(of.statistics()))
                .description(description)
                .tags(allTags)
                .register(registry);
    }
}
