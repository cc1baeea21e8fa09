package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.jcache.Operations.Mode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.integration.CacheWriter;
import javax.cache.integration.CacheWriterException;

/**
 * Implements the operations on many keys. Each operation calls the loader or writer once, and then updates the cache
 * one key at a time.
 */
record BulkOperations<K, V>(EntryStore<K, V> store, Backend<K, V> backend, Operations<K, V> single) {
    private static final int REMOVALS_AT_A_TIME = 256;

    Map<K, V> getAll(List<K> keys) {
        Map<K, V> values = new HashMap<>();
        List<K> missing = new ArrayList<>();
        for (K key : keys) {
            V value = single.read(store.encodeKey(key));
            if (value == null) {
                missing.add(key);
            } else {
                values.put(key, value);
            }
        }
        if (backend.readsThrough()) {
            values.putAll(load(missing, false, false));
        }
        return values;
    }

    /**
     * Loads keys with one call of the loader and returns the loaded values.
     *
     * @param mustStore whether to throw an exception if the node has too little memory to cache the values
     */
    Map<K, V> load(List<K> keys, boolean replace, boolean mustStore) {
        if (!backend.hasLoader()) {
            return Map.of();
        }
        Map<Bytes, CacheLoad> loads = new HashMap<>();
        try (var held = single.lock(keys)) {
            try {
                for (K key : keys) {
                    CacheLoad load =
                            loads.computeIfAbsent(store.encodeKey(key), at -> new CacheLoad(store.loads, at, replace));
                    if (mustStore) {
                        load.checkRegistered();
                    }
                }
                Map<K, V> loaded = new HashMap<>(backend.loadAll(keys));
                loaded.values().removeIf(value -> value == null);
                Subscription.despiteListeners(loaded.entrySet(), entry -> {
                    Bytes at = store.encodeKey(entry.getKey());
                    single.storeLoaded(at, entry.getValue(), replace, loads.get(at));
                });
                return loaded;
            } finally {
                loads.values().forEach(CacheLoad::close);
            }
        }
    }

    void putAll(Map<? extends K, ? extends V> values) {
        List<Cache.Entry<? extends K, ? extends V>> entries = new ArrayList<>();
        values.forEach((key, value) -> {
            // Encode all values first, so that an invalid value is rejected before anything is written.
            store.encodeValue(value);
            entries.add(new CacheEntry<>(key, value));
        });
        try (var held = single.lock(values.keySet())) {
            try {
                writeThrough(
                        entries,
                        CacheWriter::writeAll,
                        entry -> single.run(
                                entry.getKey(),
                                entry.getValue(),
                                Mode.BULK,
                                draft -> draft.setIf(true, entry.getValue())));
            } catch (CacheException e) {
                if (backend.writesThrough()) {
                    store.discardIfRefused(
                            values.keySet().stream().map(store::encodeKey).toList(), e);
                }
                throw e;
            }
        }
    }

    void removeAll(List<K> keys) {
        try (var held = single.lock(keys)) {
            writeThrough(keys, CacheWriter::deleteAll, key -> single.run(key, null, Mode.BULK, Draft::take));
        }
    }

    void removeAll() {
        Calls.run(store.loads::cancelAll);
        List<K> page = new ArrayList<>();
        for (Bytes key : store.map.asMap().keySet()) {
            page.add(store.key(key));
            if (page.size() == REMOVALS_AT_A_TIME) {
                removeAll(page);
                page.clear();
            }
        }
        removeAll(page);
    }
    /**
     * Passes the items to the application's cache writer, and then applies the written items to the cache. If the
     * writer fails, some items may be unwritten. JCache requires the writer to leave exactly those items in the
     * collection. The items that remain there are not applied to the cache.
     */
    private <T> void writeThrough(
            List<T> items, BiConsumer<CacheWriter<K, V>, Collection<T>> write, Consumer<T> apply) {
        if (items.isEmpty()) {
            return;
        }
        List<T> left = new ArrayList<>(items);
        try {
            backend.write(writer -> write.accept(writer, left));
        } catch (CacheWriterException e) {
            Set<T> failed = new HashSet<>(left);
            try {
                Subscription.despiteListeners(
                        items.stream().filter(item -> !failed.contains(item)).toList(), apply);
            } catch (CacheException also) {
                e.addSuppressed(also);
            }
            throw e;
        }
        Subscription.despiteListeners(items, apply);
    }
}
