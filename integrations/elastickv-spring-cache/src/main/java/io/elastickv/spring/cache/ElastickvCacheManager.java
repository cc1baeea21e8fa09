package io.elastickv.spring.cache;

import static java.util.stream.Collectors.toUnmodifiableSet;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCacheStatistics;
import io.elastickv.embedded.internal.shared.ChangingSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;

/**
 * A Spring cache manager whose caches are shared by all nodes. A cache is created on first use, and its entries are
 * stored in the map {@code spring.cache.NAME}. Thread-safe.
 *
 * <pre>{@code
 * CacheManager manager =
 *         new ElastickvCacheManager(node, CacheSettings.defaults().withTimeToLive(Duration.ofMinutes(10)));
 * }</pre>
 */
public final class ElastickvCacheManager implements CacheManager, AutoCloseable {
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(10);

    private final ElastickvNode node;
    private final Function<String, CacheSettings> settingsByName;
    private final QueueBudget queues = QueueBudget.forThisHeap();
    private final Map<String, MapCache> caches = new ConcurrentHashMap<>();
    private final StoredCaches stored;

    /** The listeners for new caches. The monitor of this list also guards the creation of caches. */
    private final List<Consumer<String>> listeners = new ArrayList<>();

    /**
     * Creates a manager that uses the same settings for all caches.
     *
     * @param node the node that stores the entries
     * @param defaults the settings of all caches
     */
    public ElastickvCacheManager(ElastickvNode node, CacheSettings defaults) {
        this(node, defaults, Map.of());
    }

    /**
     * Creates a manager that has individual settings for some caches.
     *
     * @param node the node that stores the entries
     * @param defaults the settings of the caches that {@code named} does not list
     * @param named the individual settings, by cache name
     */
    public ElastickvCacheManager(ElastickvNode node, CacheSettings defaults, Map<String, CacheSettings> named) {
        this(name -> defaults, node);
        Objects.requireNonNull(defaults, "defaults");
        named.forEach(this::create);
    }

    private ElastickvCacheManager(Function<String, CacheSettings> settings, ElastickvNode node) {
        this.node = Objects.requireNonNull(node, "node");
        this.settingsByName = Objects.requireNonNull(settings, "settings");
        this.stored = new StoredCaches(node, this::hasSettings);
    }

    /**
     * Creates a manager that looks up the settings of each cache when the cache is first used.
     *
     * @param node the node that stores the entries
     * @param settings returns the settings for the name of a cache; must be thread-safe
     * @return a new manager
     */
    public static ElastickvCacheManager withSettings(ElastickvNode node, Function<String, CacheSettings> settings) {
        return new ElastickvCacheManager(settings, node);
    }

    @Override
    public Cache getCache(String name) {
        Cache cache = caches.get(name);
        return cache != null ? cache : create(name, settingsByName.apply(name));
    }

    private Cache create(String name, CacheSettings settings) {
        var lookup = settingsByName instanceof ChangingSettings<CacheSettings> changing ? changing : null;
        MapCache cache;
        List<Consumer<String>> notified;
        synchronized (listeners) {
            notified = caches.containsKey(name) ? List.of() : List.copyOf(listeners);
            cache = caches.computeIfAbsent(name, any -> new MapCache(node, name, settings, lookup, queues));
        }
        // Spring Boot opens every listed cache. This manager's settings must not make another application's state
        // evictable for that reason alone. Neither must the properties for a similar name.
        if (!stored.contains(name) && (lookup == null || !lookup.borrows(name))) {
            cache.announce();
        }
        notified.forEach(listener -> listener.accept(name));
        return cache;
    }

    /**
     * Returns the names of the caches that this manager has created, and of all caches that have entries in the
     * cluster. If the cluster does not answer within five seconds, this method logs a warning and uses the cluster's
     * previous answer. Later calls use that answer at once, until the node is ready again.
     */
    @Override
    public Collection<String> getCacheNames() {
        Set<String> listed = stored.list();
        return Stream.concat(caches.keySet().stream(), listed.stream()).collect(toUnmodifiableSet());
    }

    /** An application's function may know only that application's caches, and callers open every listed cache. */
    private boolean hasSettings(String name) {
        try {
            return caches.containsKey(name) || settingsByName.apply(name) != null;
        } catch (RuntimeException unknown) {
            return false;
        }
    }

    /**
     * Returns the statistics of a cache. Like {@link #getCache}, this method creates the cache if necessary.
     *
     * @param name the name of the cache
     * @return the counts since this manager was created
     */
    public CacheStatistics statistics(String name) {
        getCache(name);
        return Objects.requireNonNull(caches.get(name)).statistics();
    }

    /**
     * Returns the statistics of the near cache in front of a cache. The hits of the near cache also count as hits in
     * {@link #statistics}. Like {@link #getCache}, this method creates the cache if necessary.
     *
     * @param name the name of the cache
     * @return the statistics, or an empty optional if the cache has no near cache
     */
    public Optional<NearCacheStatistics> nearCacheStatistics(String name) {
        getCache(name);
        return Objects.requireNonNull(caches.get(name)).nearCacheStatistics();
    }

    /**
     * Reports the name of each cache to a listener once, for example to register meters. The listener is called at once
     * for each existing cache. For a cache that is created later, the listener is called on the creating thread.
     *
     * @param listener receives the names of the caches
     */
    public void onCacheCreated(Consumer<String> listener) {
        Objects.requireNonNull(listener, "listener");
        Collection<String> existing;
        synchronized (listeners) {
            listeners.add(listener);
            existing = List.copyOf(caches.keySet());
        }
        existing.forEach(listener);
    }

    /**
     * Waits up to ten seconds for background writes, and then stops the background work of this manager. The entries
     * stay in the cluster. Call this method before the node is closed. If the manager is a Spring bean, Spring makes
     * the call.
     */
    @Override
    public void close() {
        long deadlineNanos = System.nanoTime() + CLOSE_WAIT.toNanos();
        caches.values().forEach(cache -> cache.close(deadlineNanos));
    }
}
