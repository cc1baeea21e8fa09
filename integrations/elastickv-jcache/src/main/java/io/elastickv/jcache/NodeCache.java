package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.internal.CallSpans;
import io.elastickv.jcache.Operations.Mode;
import io.elastickv.jcache.internal.hibernate.RegionStorage;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.configuration.CacheEntryListenerConfiguration;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.configuration.Configuration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.expiry.EternalExpiryPolicy;
import javax.cache.expiry.ExpiryPolicy;
import javax.cache.integration.CacheLoaderException;
import javax.cache.integration.CompletionListener;
import javax.cache.processor.EntryProcessor;
import javax.cache.processor.EntryProcessorException;
import javax.cache.processor.EntryProcessorResult;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open cache. This class validates the arguments of the JCache methods and implements the methods with
 * {@link Operations}.
 */
final class NodeCache<K, V> implements Cache<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(NodeCache.class);

    /** The processor behind {@code @Cacheable(sync = true)}, which only caches the result of a method. */
    private static final String SPRING_LOADER =
            "org.springframework.cache.jcache.JCacheCache$ValueLoaderEntryProcessor";

    private final NodeCacheManager manager;
    private final String name;
    private final MutableConfiguration<K, V> settings;
    private final EntryStore<K, V> store;
    private final CallSpans spans;
    private final Backend<K, V> backend;
    private final Operations<K, V> single;
    private final BulkOperations<K, V> bulk;
    private final Statistics statistics = new Statistics();
    private final BeanRegistration statisticsBean;
    private final BeanRegistration settingsBean;
    private final Map<CacheEntryListenerConfiguration<K, V>, Subscription<K, V>> listeners = new ConcurrentHashMap<>();
    private final ExecutorService loading;
    private final Gate loads = new Gate();
    private volatile boolean closed;

    NodeCache(NodeCacheManager manager, String name, MutableConfiguration<K, V> settings) {
        this.manager = manager;
        this.name = name;
        this.settings = settings;
        ExpiryPolicy expiry = settings.getExpiryPolicyFactory().create();
        store = new EntryStore<>(manager, name, settings, !(expiry instanceof EternalExpiryPolicy));
        spans = CallSpans.of(manager.node(), "jcache", store.map.name());
        backend = new Backend<>(settings, spans);
        KeyLocks locks = backend.writesThrough()
                ? KeyLocks.clusterWide(manager.node().coordination(), store.map, store.failures.outages)
                : KeyLocks.local();
        single = new Operations<>(store, backend, locks, expiry, statistics, listeners.values());
        bulk = new BulkOperations<>(store, backend, single);
        statisticsBean = new BeanRegistration("CacheStatistics", manager.getURI(), name, statistics);
        settingsBean = new BeanRegistration("CacheConfiguration", manager.getURI(), name, new SettingsBean(this));
        loading = new ThreadPoolExecutor(
                0,
                1,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> new Thread(task, "elastickv-" + manager.node().name() + "-jcache-" + name));
    }

    synchronized void start() {
        settings.getCacheEntryListenerConfigurations().forEach(this::subscribe);
        enableStatistics(settings.isStatisticsEnabled());
        enableManagement(settings.isManagementEnabled());
    }

    @Override
    public @Nullable V get(K key) {
        checkOpen();
        return spans.call("get", () -> {
            V value = single.read(store.encodeKey(key));
            if (value != null || !backend.readsThrough()) {
                return value;
            }
            return single.runLoading(key, Mode.BLIND, draft -> Optional.ofNullable(draft.getValue()))
                    .orElse(null);
        });
    }

    @Override
    public Map<K, V> getAll(Set<? extends K> keys) {
        checkOpen();
        return spans.call("getAll", () -> bulk.getAll(List.copyOf(keys)));
    }

    @Override
    public boolean containsKey(K key) {
        checkOpen();
        return spans.call("containsKey", () -> store.contains(key));
    }

    @Override
    public void loadAll(Set<? extends K> keys, boolean replace, @Nullable CompletionListener listener) {
        checkOpen();
        List<K> asked = List.copyOf(keys);
        Supplier<Boolean> load = spans.inCurrentTrace(() -> spans.call("loadAll", () -> {
            List<K> wanted = asked.stream()
                    .filter(key -> replace || !store.contains(key))
                    .toList();
            return loads.pass(() -> bulk.load(wanted, replace, true));
        }));
        loading.execute(() -> {
            try {
                if (!load.get()) {
                    throw new IllegalStateException("The cache " + name + " was closed before loadAll could start.");
                }
            } catch (Throwable e) { // The listener must learn of every failure of the loader.
                if (listener == null) {
                    LOG.warn("loadAll failed for the cache {}.", name, e);
                } else {
                    listener.onException(e instanceof Exception exception ? exception : new CacheLoaderException(e));
                }
                return;
            }
            if (listener != null) {
                listener.onCompletion();
            }
        });
    }

    @Override
    public void put(K key, V value) {
        check(value);
        spans.run("put", () -> {
            if (HibernateKeys.isKey(requireNonNull(key, "key"))) {
                throw new CacheException("Hibernate uses the cache " + name
                        + " without Elastickv's regions, and would read outdated rows. Use the region"
                        + " factory jcache, and merge the files in META-INF/services if you build a fat jar.");
            }
            replacing(key, () -> single.run(key, value, Mode.BLIND, draft -> draft.setIf(true, value)));
        });
    }

    @Override
    public @Nullable V getAndPut(K key, V value) {
        check(value);
        return spans.call("getAndPut", () -> replacing(key, () -> getAnd(key, value, draft -> draft.setValue(value))));
    }

    @Override
    public void putAll(Map<? extends K, ? extends V> entries) {
        checkOpen();
        spans.run(
                "putAll",
                () -> store.failures.replacing(entries.keySet().stream().map(store::encodeKey), () -> {
                    bulk.putAll(entries);
                    return true;
                }));
    }

    @Override
    public boolean putIfAbsent(K key, V value) {
        check(value);
        return spans.call(
                "putIfAbsent",
                () -> single.run(key, value, Mode.READING, draft -> draft.setIf(!draft.exists(), value)));
    }

    @Override
    public boolean remove(K key) {
        checkOpen();
        return spans.call("remove", () -> removing(key, () -> single.run(key, null, Mode.BLIND, Draft::take)));
    }

    @Override
    public boolean remove(K key, V expected) {
        check(expected);
        return spans.call(
                "remove",
                () -> replacing(
                        key,
                        () -> single.run(
                                key,
                                null,
                                Mode.READING,
                                draft -> draft.cached().equals(Optional.of(expected)) && draft.take())));
    }

    @Override
    public @Nullable V getAndRemove(K key) {
        checkOpen();
        // The caller of a failed call has not received the value, so state must stay.
        return spans.call("getAndRemove", () -> replacing(key, () -> getAnd(key, null, Draft::remove)));
    }

    @Override
    public boolean replace(K key, V expected, V value) {
        check(expected);
        check(value);
        return spans.call(
                "replace",
                () -> replacing(
                        key,
                        () -> single.run(
                                key,
                                value,
                                Mode.READING,
                                draft -> draft.setIf(draft.cached().equals(Optional.of(expected)), value))));
    }

    @Override
    public boolean replace(K key, V value) {
        check(value);
        return spans.call(
                "replace",
                () -> replacing(
                        key, () -> single.run(key, value, Mode.READING, draft -> draft.setIf(draft.exists(), value))));
    }

    @Override
    public @Nullable V getAndReplace(K key, V value) {
        check(value);
        return spans.call(
                "getAndReplace",
                () -> replacing(key, () -> getAnd(key, value, draft -> draft.setIf(draft.exists(), value))));
    }

    @Override
    public void removeAll(Set<? extends K> keys) {
        checkOpen();
        spans.run(
                "removeAll",
                () -> store.failures.removing(keys.stream().map(store::encodeKey), () -> {
                    bulk.removeAll(List.copyOf(keys));
                    return true;
                }));
    }

    @Override
    public void removeAll() {
        checkOpen();
        spans.run(
                "removeAll",
                () -> store.failures.clearing(() -> {
                    store.awaitRule();
                    Calls.run(bulk::removeAll);
                }));
    }

    @Override
    public void clear() {
        checkOpen();
        spans.run(
                "clear",
                () -> store.failures.clearing(() -> {
                    store.awaitRule();
                    Calls.run(store.loads::cancelAll);
                    Calls.run(store.map::clear);
                }));
    }

    @Override
    public <T> @Nullable T invoke(K key, EntryProcessor<K, V, T> processor, Object... arguments) {
        checkOpen();
        return spans.call("invoke", () -> {
            requireNonNull(processor, "processor");
            Mode mode = processor.getClass().getName().equals(SPRING_LOADER) ? Mode.FILLING : Mode.READING;
            Supplier<Optional<T>> run = () -> single.runLoading(key, mode, draft -> {
                try {
                    return spans.callApplication(() -> Optional.ofNullable(processor.process(draft, arguments)));
                } catch (RuntimeException e) {
                    throw ofProcessor(e);
                }
            });
            return (mode == Mode.FILLING ? run.get() : replacing(key, run)).orElse(null);
        });
    }

    @Override
    public <T> Map<K, EntryProcessorResult<T>> invokeAll(
            Set<? extends K> keys, EntryProcessor<K, V, T> processor, Object... arguments) {
        checkOpen();
        return spans.call("invokeAll", () -> {
            requireNonNull(processor, "processor");
            Map<K, EntryProcessorResult<T>> results = new HashMap<>();
            for (K key : List.copyOf(keys)) {
                try {
                    T result = invoke(key, processor, arguments);
                    if (result != null) {
                        results.put(key, () -> result);
                    }
                } catch (CacheException e) {
                    results.put(key, () -> {
                        throw ofProcessor(e);
                    });
                }
            }
            return results;
        });
    }

    @Override
    public Iterator<Cache.Entry<K, V>> iterator() {
        checkOpen();
        return new EntryIterator<>(this, store, single);
    }

    @Override
    public synchronized void registerCacheEntryListener(CacheEntryListenerConfiguration<K, V> listener) {
        checkOpen();
        if (listeners.containsKey(listener)) {
            throw new IllegalArgumentException("This listener is already registered with the cache " + name + ".");
        }
        subscribe(listener);
        settings.addCacheEntryListenerConfiguration(listener);
    }

    @Override
    public synchronized void deregisterCacheEntryListener(CacheEntryListenerConfiguration<K, V> listener) {
        checkOpen();
        Subscription<K, V> subscription = listeners.remove(listener);
        if (subscription != null) {
            settings.removeCacheEntryListenerConfiguration(listener);
            subscription.close();
        }
    }

    @Override
    public <C extends Configuration<K, V>> C getConfiguration(Class<C> type) {
        return Calls.unwrap(settings(), type);
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public CacheManager getCacheManager() {
        return manager;
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        loading.shutdown();
        loads.close();
        statisticsBean.show(false);
        settingsBean.show(false);
        listeners.values().forEach(Subscription::close);
        listeners.clear();
        store.close();
        single.close();
        backend.close();
        manager.forget(this);
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Calls.unwrap(
                type == RegionStorage.class ? new CacheRegionStorage<>(manager.node(), store, single) : this, type);
    }

    synchronized CompleteConfiguration<K, V> settings() {
        return CodecConfiguration.copyOf(settings);
    }

    synchronized void enableStatistics(boolean on) {
        checkOpen();
        settings.setStatisticsEnabled(on);
        statistics.enable(on);
        statisticsBean.show(on);
    }

    synchronized void enableManagement(boolean on) {
        checkOpen();
        settings.setManagementEnabled(on);
        settingsBean.show(on);
    }

    private void subscribe(CacheEntryListenerConfiguration<K, V> listener) {
        var subscription = new Subscription<>(this, store, listener);
        subscription.start();
        listeners.put(listener, subscription);
    }

    private <T extends @Nullable Object> T replacing(K key, Supplier<T> change) {
        return store.failures.replacing(Stream.of(key).map(store::encodeKey), change);
    }

    private <T extends @Nullable Object> T removing(K key, Supplier<T> removal) {
        return store.failures.removing(Stream.of(key).map(store::encodeKey), removal);
    }

    private @Nullable V getAnd(K key, @Nullable V value, Consumer<Draft<K, V>> change) {
        Optional<V> before = single.run(key, value, Mode.READING, draft -> {
            Optional<V> cached = draft.cached();
            change.accept(draft);
            return cached;
        });
        return before.orElse(null);
    }

    private static RuntimeException ofProcessor(RuntimeException e) {
        return e instanceof EntryProcessorException ? e : new EntryProcessorException(e);
    }

    private void check(V value) {
        checkOpen();
        requireNonNull(value, "value");
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("The cache " + name + " is closed.");
        }
    }
}
