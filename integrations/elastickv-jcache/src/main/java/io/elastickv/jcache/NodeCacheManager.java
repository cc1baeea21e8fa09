package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.FailFast;
import io.elastickv.embedded.internal.shared.PendingLoads;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.configuration.Configuration;
import javax.cache.spi.CachingProvider;
import org.jspecify.annotations.Nullable;

/**
 * Manages the caches that this process has opened under one URI. The entries of the caches are shared by the cluster,
 * but the settings are local to this process.
 */
final class NodeCacheManager implements CacheManager {
    final CachePolicies policies;

    private final ElastickvCachingProvider provider;
    private final ElastickvNode node;
    private final ElastickvNode failingFast;
    private final URI uri;
    private final ClassLoader loader;
    private final Properties properties;
    private final Map<String, NodeCache<?, ?>> caches = new ConcurrentHashMap<>();
    private volatile boolean closed;

    NodeCacheManager(
            ElastickvCachingProvider provider,
            ElastickvNode node,
            URI uri,
            ClassLoader loader,
            Properties properties,
            CachePolicies policies) {
        this.provider = provider;
        this.node = node;
        this.failingFast = FailFast.viewOf(node);
        this.uri = uri;
        this.loader = loader;
        this.properties = properties;
        this.policies = policies;
    }

    @Override
    public CachingProvider getCachingProvider() {
        return provider;
    }

    @Override
    public URI getURI() {
        return uri;
    }

    @Override
    public ClassLoader getClassLoader() {
        return loader;
    }

    @Override
    public Properties getProperties() {
        return properties;
    }

    @Override
    public synchronized <K, V, C extends Configuration<K, V>> Cache<K, V> createCache(String name, C configuration) {
        boolean exists = find(name).isPresent();
        requireNonNull(configuration, "configuration");
        if (exists) {
            throw new CacheException("The cache " + name + " already exists. Use getCache to obtain it.");
        }
        if (!configuration.isStoreByValue()) {
            throw new UnsupportedOperationException("The cache " + name
                    + " is configured to store by reference, which is not possible in a cluster. Use store-by-value.");
        }
        NodeCache<K, V> cache = new NodeCache<>(this, name, CodecConfiguration.copyOf(configuration));
        try {
            cache.start();
        } catch (RuntimeException e) {
            cache.close();
            throw e;
        }
        caches.put(name, cache);
        return cache;
    }

    @Override
    public <K, V> @Nullable Cache<K, V> getCache(String name, Class<K> keyType, Class<V> valueType) {
        var cache = find(name);
        List<Class<?>> asked = List.of(keyType, valueType);
        cache.map(NodeCache::settings).ifPresent(settings -> {
            List<Class<?>> types = List.of(settings.getKeyType(), settings.getValueType());
            if (!types.equals(asked)) {
                throw new ClassCastException(
                        "The key and value types of the cache " + name + " are " + types + ", not " + asked + ".");
            }
        });
        return getCache(name);
    }

    @Override
    @SuppressWarnings("unchecked") // JCache makes the caller responsible for the types.
    public <K, V> @Nullable Cache<K, V> getCache(String name) {
        return (Cache<K, V>) find(name).orElse(null);
    }

    @Override
    public Iterable<String> getCacheNames() {
        checkOpen();
        return List.copyOf(caches.keySet());
    }

    @Override
    public synchronized void destroyCache(String name) {
        find(name).ifPresent(NodeCache::close);
        Calls.run(loadsOf(mapOf(name))::cancelAll);
        Calls.run(mapOf(name)::clear);
        Calls.run(() -> CacheRoom.of(node).forget(mapOf(name).name()));
    }

    PendingLoads<Bytes> loadsOf(DistributedMap<Bytes, Bytes> entries) {
        return new PendingLoads<>(failingFast, "jcache.loads|", entries);
    }

    @Override
    public void enableManagement(String name, boolean enabled) {
        find(name).ifPresent(cache -> cache.enableManagement(enabled));
    }

    @Override
    public void enableStatistics(String name, boolean enabled) {
        find(name).ifPresent(cache -> cache.enableStatistics(enabled));
    }

    @Override
    public synchronized void close() {
        closed = true;
        provider.forget(this);
        caches.values().forEach(NodeCache::close);
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Calls.unwrap(type.isInstance(this) ? this : node, type);
    }

    /** Returns the view of the node whose calls fail at once during an outage. */
    ElastickvNode node() {
        return failingFast;
    }

    DistributedMap<Bytes, Bytes> mapOf(String name) {
        // The vertical bar is a safe separator because a URI cannot contain one. Two different caches therefore never
        // get the same map name.
        return failingFast.map(CacheRoom.JCACHE_PREFIX + uri + "|" + name, Codecs.bytes(), Codecs.bytes());
    }

    void forget(NodeCache<?, ?> cache) {
        caches.remove(cache.getName(), cache);
    }

    private Optional<NodeCache<?, ?>> find(String name) {
        checkOpen();
        return Optional.ofNullable(caches.get(requireNonNull(name, "name")));
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("The cache manager " + uri + " is closed.");
        }
    }
}
