package io.elastickv.spring;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the auto-configured cache manager.
 *
 * @param enabled Whether Elastickv provides the cache manager. Default: true, unless another provider is configured.
 * @param defaults Settings of all caches.
 * @param caches Settings of individual caches, by cache name. Each setting overrides its counterpart in the defaults.
 */
record CacheProperties(
        @Nullable Boolean enabled,
        @DefaultValue Settings defaults,
        @DefaultValue Map<String, Settings> caches) {

    /**
     * The settings of a cache.
     *
     * @param timeToLive Time after which an entry expires, counted from its last write. Default: no expiry.
     * @param maxSize Maximum number of entries. Default: no limit.
     */
    record Settings(@Nullable Duration timeToLive, @Nullable Long maxSize) {}
}
