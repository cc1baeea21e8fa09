package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.NearCache;
import io.elastickv.api.Versioned;
import io.elastickv.api.Watch;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A {@link NearCache}: the entries that were used last, each dropped by its next change. */
final class WatchedCache<K, V> implements NearCache<K, V> {
    /** In the cache before its read begins, so that a change meanwhile drops it. */
    private static final class Cell<V> {
        volatile @Nullable Read<V> read;
    }

    private record Read<V>(Optional<V> value, Instant expiresAt) {}

    private final DistributedMap<K, V> map;
    private final Map<Bytes, Cell<V>> cells;
    private final Watch.Registration registration;
    private volatile boolean resetting;
    private volatile boolean ended;

    WatchedCache(DistributedMap<K, V> map, int maxEntries, Watch<Bytes, Bytes> changes) {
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
        this.registration = changes.listen(this::changed, failure -> ended = true);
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
