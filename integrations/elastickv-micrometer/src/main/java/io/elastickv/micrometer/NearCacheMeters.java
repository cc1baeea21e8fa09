package io.elastickv.micrometer;

import io.elastickv.api.NearCache;
import io.elastickv.api.NearCacheStatistics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;

/** Publishes the statistics of a near cache. */
record NearCacheMeters(NearCache<?, ?> cache, Tags tags) implements MeterBinder {

    @Override
    public void bindTo(MeterRegistry registry) {
        var meters = new Meters<>(registry, "elastickv.cache.near.", tags, cache, NearCache::statistics);
        String reads = "Reads of the near cache";
        meters.tagged("result", "hit").counter("gets", reads, NearCacheStatistics::hits);
        meters.tagged("result", "miss").counter("gets", reads, NearCacheStatistics::misses);
        meters.counter("evictions", "Entries that the near cache evicted", NearCacheStatistics::evictions);
        meters.counter(
                "invalidations", "Entries that were removed because they changed", NearCacheStatistics::invalidations);
        meters.gauge("entries", "Entries in the near cache", NearCacheStatistics::entries);
        meters.gauge("bytes", "Size of the entries in the near cache", NearCacheStatistics::bytes);
    }
}
