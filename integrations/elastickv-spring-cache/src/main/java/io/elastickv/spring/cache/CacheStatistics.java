package io.elastickv.spring.cache;

/**
 * The counts of one cache since its manager was created. The counts cover the calls through that manager, not the calls
 * of other nodes.
 *
 * @param hits the number of reads that found a value
 * @param misses the number of reads that found no value, or a value that could not be read
 * @param puts the number of values that were stored, including loaded values
 * @param evictions the number of calls that asked to evict a key; entries that expire or that a size limit removes are
 *     not counted
 * @param skippedPuts the number of values that were not stored, because memory was scarce or a background write failed
 * @param unreadableEntries the number of times that a stored value could not be decoded
 */
public record CacheStatistics(
        long hits, long misses, long puts, long evictions, long skippedPuts, long unreadableEntries) {}
