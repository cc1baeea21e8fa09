package io.elastickv.jcache;

import io.elastickv.api.ElastickvNode;
import java.net.URI;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.Caching;
import javax.cache.configuration.OptionalFeature;
import javax.cache.spi.CachingProvider;
import org.jspecify.annotations.Nullable;

/** What {@link Caching} finds. It neither starts nor closes a node: the application hands it one. Thread-safe. */
public final class ElastickvCachingProvider implements CachingProvider {
    /** The property of a manager whose value is its {@link ElastickvNode}. */
    public static final String NODE = "io.elastickv.node";

    private static volatile @Nullable ElastickvNode defaultNode;

    private record Scope(URI uri, ClassLoader loader) {}

    private final Map<Scope, NodeCacheManager> managers = new ConcurrentHashMap<>();

    /** For {@link java.util.ServiceLoader}. */
    public ElastickvCachingProvider() {}

    /** Sets the node of managers that are made from now on without the property {@link #NODE}; null forgets it. */
    public static void useNode(@Nullable ElastickvNode node) {
        defaultNode = node;
    }

    @Override
    public CacheManager getCacheManager(
            @Nullable URI uri, @Nullable ClassLoader loader, @Nullable Properties properties) {
        Properties own = new Properties();
        if (properties != null) {
            own.putAll(properties);
        }
        return managers.computeIfAbsent(
                scope(uri, loader), scope -> new NodeCacheManager(this, nodeOf(own), scope.uri(), scope.loader(), own));
    }

    @Override
    public CacheManager getCacheManager(@Nullable URI uri, @Nullable ClassLoader loader) {
        return getCacheManager(uri, loader, null);
    }

    @Override
    public CacheManager getCacheManager() {
        return getCacheManager(null, null);
    }

    @Override
    public ClassLoader getDefaultClassLoader() {
        return getClass().getClassLoader();
    }

    @Override
    public URI getDefaultURI() {
        return URI.create("default");
    }

    @Override
    public Properties getDefaultProperties() {
        return new Properties();
    }

    @Override
    public void close() {
        managers.values().forEach(CacheManager::close);
    }

    @Override
    public void close(@Nullable ClassLoader loader) {
        managers.keySet().forEach(scope -> close(scope.uri(), loader));
    }

    @Override
    public void close(@Nullable URI uri, @Nullable ClassLoader loader) {
        CacheManager manager = managers.get(scope(uri, loader));
        if (manager != null) {
            manager.close();
        }
    }

    @Override
    public boolean isSupported(OptionalFeature feature) {
        return false;
    }

    void forget(NodeCacheManager manager) {
        managers.values().remove(manager);
    }

    private Scope scope(@Nullable URI uri, @Nullable ClassLoader loader) {
        return new Scope(uri == null ? getDefaultURI() : uri, loader == null ? getDefaultClassLoader() : loader);
    }

    private static ElastickvNode nodeOf(Properties properties) {
        if ((properties.containsKey(NODE) ? properties.get(NODE) : defaultNode) instanceof ElastickvNode node) {
            return node;
        }
        throw new CacheException(
                "no node: call ElastickvCachingProvider.useNode, or put one into the property " + NODE);
    }
}
