package io.elastickv.jcache;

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

/** Operations on many keys: one call of the loader or writer, and then each key by itself. */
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
            values.putAll(load(missing, false));
        }
        return values;
    }

    Map<K, V> load(List<K> keys, boolean replace) {
        try (var held = single.lock(keys)) {
            Map<K, V> loaded = new HashMap<>(backend.loadAll(keys));
            loaded.values().removeIf(value -> value == null);
            Subscription.despiteListeners(
                    loaded.keySet(),
                    key -> single.run(key, Mode.BULK, draft -> {
                        if (replace || !draft.exists()) {
                            draft.loaded(loaded.get(key));
                        }
                        return true;
                    }));
            return loaded;
        }
    }

    void putAll(Map<? extends K, ? extends V> values) {
        List<Cache.Entry<? extends K, ? extends V>> entries = new ArrayList<>();
        values.forEach((key, value) -> {
            // A value that cannot be encoded is refused before anything is written.
            store.encodeValue(value);
            entries.add(new CacheEntry<>(key, value));
        });
        try (var held = single.lock(values.keySet())) {
            writeThrough(
                    entries,
                    CacheWriter::writeAll,
                    entry -> single.run(entry.getKey(), Mode.BULK, draft -> draft.setIf(true, entry.getValue())));
        }
    }

    void removeAll(List<K> keys) {
        try (var held = single.lock(keys)) {
            writeThrough(keys, CacheWriter::deleteAll, key -> single.run(key, Mode.BULK, Draft::take));
        }
    }

    void removeAll() {
        List<K> page = new ArrayList<>();
        for (var entry : store.map.entries()) {
            page.add(store.key(entry.getKey()));
            if (page.size() == REMOVALS_AT_A_TIME) {
                removeAll(page);
                page.clear();
            }
        }
        removeAll(page);
    }
    /** A writer that fails leaves in the collection what it has not written; the cache takes the rest. */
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
