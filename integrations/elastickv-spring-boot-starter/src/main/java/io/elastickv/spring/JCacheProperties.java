package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.shared.CacheRoom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;

/**
 * The settings of the JCache provider.
 *
 * @param enabled Whether to provide a JCache manager bean. Default: true, unless another provider is present.
 * @param timeToLive Time after which an entry expires, counted from its last write. Default: no expiry.
 * @param timeToIdle Time after which an entry expires, counted from its last use. Default: no expiry.
 * @param maxSize Maximum number of entries in a cache. Default: no limit.
 * @param evictable Whether a node that is short of memory may evict all entries of a cache (true) or none (false).
 * @param caches Settings of individual caches, as NAME.time-to-live, NAME.time-to-idle, NAME.max-size and
 *     NAME.evictable. A name may contain dots.
 */
record JCacheProperties(
        @Nullable Boolean enabled,
        @Nullable Duration timeToLive,
        @Nullable Duration timeToIdle,
        @Nullable Long maxSize,
        @Nullable Boolean evictable,
        @DefaultValue Map<String, String> caches) {
    private static final String ALL = "elastickv.jcache.";

    /** The settings of one cache. */
    record Single(
            @Nullable Duration timeToLive,
            @Nullable Duration timeToIdle,
            @Nullable Long maxSize,
            @Nullable Boolean evictable) {
        Properties withPrefix(String prefix) {
            Properties properties = new Properties();
            BiConsumer<String, Object> set = (name, value) -> properties.setProperty(prefix + name, value.toString());
            Optional.ofNullable(timeToLive).ifPresent(value -> set.accept("time-to-live", value));
            Optional.ofNullable(timeToIdle).ifPresent(value -> set.accept("time-to-idle", value));
            Optional.ofNullable(maxSize).ifPresent(value -> set.accept("max-size", value));
            Optional.ofNullable(evictable).ifPresent(value -> set.accept("evictable", value));
            return properties;
        }

        Properties forCache(String name) {
            return withPrefix(ALL + "caches." + name + ".");
        }
    }

    Properties forProvider(Environment environment, Supplier<Optional<ElastickvNode>> node) {
        var named = new NamedProperties<>(environment, ALL + "caches", Single.class);
        if (!named.unknown().isEmpty()) {
            throw new IllegalArgumentException("The properties " + named.unknown()
                    + " must end in the name of a cache and time-to-live, time-to-idle, max-size or evictable.");
        }
        named.check(own -> {});
        Properties properties = new Single(timeToLive, timeToIdle, maxSize, evictable).withPrefix(ALL);
        // Only the lookup adds the properties for similar names, because it can take them away again.
        named.names()
                .forEach(name -> properties.putAll(
                        named.find(name, any -> true).orElseThrow().forCache(name)));
        properties.put(
                ALL + "caches",
                new NamedCaches<>(
                        named,
                        (name, own) -> own.map(found -> found.forCache(name)).orElseGet(Properties::new),
                        () -> node.get().map(JCacheProperties::storedNames).orElse(List.of())));
        return properties;
    }

    /** The properties apply to the managers of all URIs, so the caches of all URIs count. */
    private static List<String> storedNames(ElastickvNode node) {
        return CacheRoom.of(node).storedCaches().stream()
                .filter(map -> map.startsWith(CacheRoom.JCACHE_PREFIX))
                .map(map -> map.substring(map.indexOf('|', CacheRoom.JCACHE_PREFIX.length()) + 1))
                .toList();
    }
}
