package io.elastickv.spring;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The settings of the auto-configured cache manager, which are also the defaults of each cache.
 *
 * @param enabled Whether Elastickv provides the cache manager. Default: true, unless another provider is configured.
 * @param timeToLive Time after which an entry expires, counted from its last write. Default: no expiry.
 * @param timeToIdle Time after which an entry expires, counted from its last use. Default: no expiry.
 * @param maxSize Maximum number of entries in a cache. Default: no limit.
 * @param maxBytes Maximum size of a cache. Even without this limit, caches leave memory free for other data.
 * @param evictable Whether a node that is short of memory may evict all entries of a cache (true) or none (false).
 *     Default: all entries except those that putIfAbsent has created.
 * @param maxLoadWait How long a call with sync=true waits for another caller's load. Default: 30s.
 * @param backgroundWrites Whether put, evict and clear return before the cluster has applied them, on all threads.
 *     Default: false.
 * @param transactionAware Whether put, evict and clear wait for the commit of the caller's Spring transaction. Default:
 *     false.
 * @param nullValues Whether null results are cached. Default: true.
 * @param hashTags Whether text in braces within a key determines the key's shard. Default: true.
 * @param near Settings of the near cache, which keeps entries in the memory of each instance.
 * @param caches Settings of individual caches, by cache name. Each setting overrides the setting for all caches.
 */
record CacheProperties(
        @Nullable Boolean enabled,
        @Nullable Duration timeToLive,
        @Nullable Duration timeToIdle,
        @Nullable Long maxSize,
        @Nullable DataSize maxBytes,
        @Nullable Boolean evictable,
        @Nullable Duration maxLoadWait,
        @Nullable Boolean backgroundWrites,
        @Nullable Boolean transactionAware,
        @Nullable Boolean nullValues,
        @Nullable Boolean hashTags,
        @DefaultValue Near near,
        @DefaultValue Map<String, Single> caches) {

    /** The settings of one cache. Each setting has the same meaning as the setting of the same name for all caches. */
    record Single(
            @Nullable Duration timeToLive,
            @Nullable Duration timeToIdle,
            @Nullable Long maxSize,
            @Nullable DataSize maxBytes,
            @Nullable Boolean evictable,
            @Nullable Duration maxLoadWait,
            @Nullable Boolean backgroundWrites,
            @Nullable Boolean transactionAware,
            @Nullable Boolean nullValues,
            @Nullable Boolean hashTags,
            @DefaultValue Near near) {}

    /**
     * The settings of a near cache.
     *
     * @param enabled Whether each instance keeps the entries that it reads in local memory. Default: false.
     * @param maxEntries Maximum number of entries in a near cache. Default: 10000.
     * @param maxBytes Maximum size of a near cache. Default: 32MB.
     * @param maxStaleness Maximum time for which a near cache may return an outdated value. Default: 10s.
     * @param expireAfterAccess Time after which an unused entry leaves the near cache. Default: no expiry.
     */
    record Near(
            @Nullable Boolean enabled,
            @Nullable Integer maxEntries,
            @Nullable DataSize maxBytes,
            @Nullable Duration maxStaleness,
            @Nullable Duration expireAfterAccess) {}

    /** Returns the settings of a cache that has no settings of its own. */
    Single defaults() {
        return new Single(
                timeToLive,
                timeToIdle,
                maxSize,
                maxBytes,
                evictable,
                maxLoadWait,
                backgroundWrites,
                transactionAware,
                nullValues,
                hashTags,
                near);
    }
}
