package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which maps of a store have a {@link MapOrder}, and keeps these indexes up to date. Without an index, a range
 * across a map searches every slot. An index costs memory and slows inserts, so a map has an index only while ranges
 * are being read and the node has memory to spare. Thread-safe.
 */
final class MapOrders {

    /** An index is at most about half as large as the stored data, so a build that starts below this use fits. */
    static final double BUILD_BELOW = 0.5;

    /** The number of reviews after which an unused index is dropped, which is about ten minutes. */
    static final int UNUSED_REVIEWS = 120;

    private static final int MAX_MAPS = 256;

    /** A smaller map occupies so few slots that searching them all is fast. */
    private static final int MIN_KEYS = 32;

    /** A map is indexed after one search for this many keys per slot, so that a build is not wasted on a rare range. */
    private static final int KEYS_PER_SEARCH = 16;

    private final MemoryStore store;
    private final StoreLayout layout;
    private final Map<ByteKey, MapOrder> orders = new ConcurrentHashMap<>();

    /** The number of recent ranges that were read without an index, by map. */
    private final Map<ByteKey, Integer> searches = new ConcurrentHashMap<>();

    /** The indexed keys that the open batch has removed. Used by the apply thread only. */
    private final List<byte[]> removed = new ArrayList<>();

    private int reviews;
    private volatile boolean everIndexed;
    private volatile boolean closed;

    MapOrders(MemoryStore store, StoreLayout layout) {
        this.store = store;
        this.layout = layout;
    }

    private @Nullable MapOrder of(byte[] key) {
        byte[] prefix = everIndexed ? GroupCounts.prefixOf(key) : null;
        return prefix == null ? null : orders.get(new ByteKey(prefix));
    }

    void added(byte[] key) {
        MapOrder order = of(key);
        if (order != null) {
            order.change(key, true);
        }
    }

    /** Notes a removal until the batch ends. If the batch writes the key again, readers must never miss the key. */
    void removed(byte[] key) {
        if (of(key) != null) {
            removed.add(key);
        }
    }

    void endBatch(Slot slot) {
        while (!removed.isEmpty()) {
            byte[] key = removed.remove(removed.size() - 1);
            MapOrder order = of(key);
            if (order != null && slot.describe(key) == null) {
                order.change(key, false);
            }
        }
    }

    /** Implements {@link MemoryStore#orderedKeys}. */
    @Nullable
    List<byte[]> keys(KeyInterval interval, boolean reverse, int limit) {
        MapOrder order = of(interval.from());
        if (order != null) {
            return order.keys(interval, reverse, limit);
        }
        byte[] prefix = GroupCounts.prefixOf(interval.from());
        if (prefix != null && ReservedKeys.isOfMap(prefix)) {
            ByteKey map = new ByteKey(prefix);
            if (searches.size() < MAX_MAPS || searches.containsKey(map)) {
                searches.merge(map, 1, Integer::sum);
            }
        }
        return null;
    }

    /** Implements {@link MemoryStore#reviewIndexes}. */
    synchronized void review(double memoryUse) {
        dropIf(order -> memoryUse > ShardStore.DROP_INDEXES_ABOVE || order.isObsoleteAfter(UNUSED_REVIEWS));
        if (memoryUse < BUILD_BELOW) {
            searches.forEach(this::indexIfWorthwhile);
        }
        if (++reviews % UNUSED_REVIEWS == 0 || searches.size() >= MAX_MAPS) {
            searches.clear();
        }
        if (closed) {
            drop(KeyInterval.ALL);
        }
    }

    private void indexIfWorthwhile(ByteKey map, int count) {
        int first = store.firstSlot();
        int last = store.lastSlot();
        long keys = 0;
        for (int block = first / GroupCounts.BLOCK_SLOTS; block <= last / GroupCounts.BLOCK_SLOTS; block++) {
            keys += store.table().groups.count(map.bytes, block);
        }
        if (keys >= MIN_KEYS
                && orders.size() < MAX_MAPS
                && (count - 1L) * KEYS_PER_SEARCH * (last - first + 1) >= keys) {
            everIndexed = true;
            orders.computeIfAbsent(map, same -> new MapOrder(map.bytes, first, layout.newBucket(null)));
            searches.remove(map);
        }
    }

    boolean isEmpty() {
        return orders.isEmpty();
    }

    boolean isBuilding() {
        return incomplete() != null;
    }

    private @Nullable MapOrder incomplete() {
        for (MapOrder order : orders.values()) {
            if (!order.isComplete()) {
                return order;
            }
        }
        return null;
    }

    /** Does a small step of a build, and returns false if all indexes are complete. */
    synchronized boolean build() {
        MapOrder order = incomplete();
        if (order == null) {
            return false;
        }
        try {
            order.build(store);
        } catch (StorageException e) {
            drop(order.range); // The store was split or closed during the step.
        }
        return true;
    }

    /** Drops the indexes of the maps that overlap an interval, because too many keys have left at once. */
    void drop(KeyInterval interval) {
        dropIf(order -> order.range.overlaps(interval));
    }

    private void dropIf(Predicate<MapOrder> condition) {
        orders.forEach((map, order) -> {
            if (condition.test(order)) {
                order.close(); // The index must stop answering before it stops receiving changes.
                orders.remove(map, order);
            }
        });
    }

    void close() {
        closed = true;
        drop(KeyInterval.ALL);
    }
}
