package io.elastickv.embedded.internal.client.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.NearCache;
import io.elastickv.api.Versioned;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.watch.KeyWatch;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A {@link NearCache} that keeps the most recently used entries and removes an entry when its key changes. */
final class WatchedCache<K, V> implements NearCache<K, V> {
    /**
     * Holds the cached value of one key. An empty cell is put into the cache before the value is read. If the key
     * changes during the read, the change removes the cell, so the outdated value is never cached.
     */
    private static final class Cell<V> {
        volatile @Nullable Read<V> read;
    }

    private record Read<V>(Optional<V> value, Instant expiresAt) {}

    private final DistributedMap<K, V> map;
    private final Map<Bytes, Cell<V>> cells;
    private final Watch.Registration registration;

    /**
     * True from the watch's RESET event until its SYNCED event. Changes may be missed during that time, so nothing is
     * cached.
     */
    private volatile boolean resetting;

    private volatile boolean ended;

    WatchedCache(DistributedMap<K, V> map, int maxEntries, KeyWatch<Bytes, Bytes> changes) {
        if (maxEntries < 1) {
            throw new IllegalArgumentException("maxEntries = " + maxEntries + ": must be positive");
        }
        this.map = map;
        this.cells = Collections.synchronizedMap(new LinkedHashMap<>(16, 0.75f, true) {
            @Override
            protected boolean removeEldestEntry(Map.Entry<Bytes, Cell<V>> eldest) {
                return size() > maxEntries;
            }
        });
        // If the cluster is unavailable, do not wait for the watch to be registered. The watch then starts with a RESET
        // event, and reads bypass the cache until the watch is registered.
        this.registration = changes.withoutWaitingForCluster().listen(this::changed, failure -> ended = true);
    }

    private void changed(Change<Bytes, Bytes> change) {
        if (change.key() != null) {
            cells.remove(change.key());
        } else {
            resetting = true;
            cells.clear();
            resetting = change.kind() == Change.Kind.RESET;
        }
    }

    @Override
    public Optional<V> get(K key) {
        if (resetting || ended) {
            return map.get(key);
        }
        Cell<V> cell = cells.computeIfAbsent(map.storeKey(key), any -> new Cell<>());
        Read<V> read = cell.read;
        if (read == null || read.expiresAt.isBefore(Instant.now())) {
            Optional<Versioned<V>> found = map.getVersioned(key);
            read = new Read<>(
                    found.map(Versioned::value),
                    found.flatMap(Versioned::expiresAt).orElse(Instant.MAX));
            cell.read = read;
        }
        return read.value;
    }

    @Override
    public long put(K key, V value) {
        try {
            return map.put(key, value);
        } finally {
            cells.remove(map.storeKey(key));
        }
    }

    @Override
    public boolean remove(K key) {
        try {
            return map.remove(key);
        } finally {
            cells.remove(map.storeKey(key));
        }
    }

    @Override
    public DistributedMap<K, V> map() {
        return map;
    }

    @Override
    public void close() {
        ended = true;
        registration.close();
        cells.clear();
    }
}
