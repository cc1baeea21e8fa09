package io.elastickv.spring.cache;

import java.util.concurrent.atomic.LongAdder;

/** Counts the events that {@link CacheStatistics} reports. Thread-safe. */
final class CacheCounters {
    final LongAdder hits = new LongAdder();
    final LongAdder misses = new LongAdder();
    final LongAdder puts = new LongAdder();
    final LongAdder evictions = new LongAdder();
    final LongAdder skippedPuts = new LongAdder();
    final LongAdder unreadableEntries = new LongAdder();

    CacheStatistics snapshot() {
        return new CacheStatistics(
                hits.sum(), misses.sum(), puts.sum(), evictions.sum(), skippedPuts.sum(), unreadableEntries.sum());
    }
}
