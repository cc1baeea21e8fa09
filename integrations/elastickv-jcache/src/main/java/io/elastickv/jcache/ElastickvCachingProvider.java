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

/**
 * The JCache provider of Elastickv, which {@link Caching} finds on the class path. The application supplies the node,
 * and the provider neither starts nor closes the node. Thread-safe.
 *
 * <pre>{@code
 * ElastickvCachingProvider.useNode(node);
 * CacheManager manager = Caching.getCachingProvider().getCacheManager();
 * Cache<String, String> names = manager.createCache("names", new MutableConfiguration<>());
 * }</pre>
 */
public final class ElastickvCachingProvider implements CachingProvider {
    /** The name of the cache manager property that holds the manager's {@link ElastickvNode}. */
    public static final String NODE = "io.elastickv.node";

    private static volatile @Nullable ElastickvNode defaultNode;

    private record Scope(URI uri, ClassLoader loader) {}

    private final Map<Scope, NodeCacheManager> managers = new ConcurrentHashMap<>();

    /** Creates a provider. {@link java.util.ServiceLoader} calls this constructor. */
    public ElastickvCachingProvider() {}

    /**
     * Sets the node for cache managers that are later created without the property {@link #NODE}.
     *
     * @param node the default node, or null to remove the default
     */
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
        throw new CacheException("The cache manager has no node. Call ElastickvCachingProvider.useNode first,"
                + " or pass the node in the property " + NODE);
    }
}
