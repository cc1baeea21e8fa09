package io.elastickv.api;

/**
 * The counters and the size of a {@link NearCache}. The counters start at zero when the cache is created.
 *
 * @param hits the number of reads that were answered from local memory
 * @param misses the number of reads that were passed to the cluster
 * @param evictions the number of entries that were removed to make room, or because they had not been read for too long
 * @param invalidations the number of entries that were removed because the entry changed or may have changed
 * @param entries the current number of entries
 * @param bytes the current size of the entries, counted as {@link NearCacheOptions#withMaxBytes} describes
 */
public record NearCacheStatistics(
        long hits, long misses, long evictions, long invalidations, long entries, long bytes) {}
