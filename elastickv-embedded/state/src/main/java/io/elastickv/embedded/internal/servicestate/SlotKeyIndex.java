package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps the keys that somebody observes to their observers. The keys of each slot are sorted, so a command that deletes
 * a range finds the affected observers without examining the others. Not thread-safe.
 */
public final class SlotKeyIndex<T> {
    private final Map<Integer, NavigableMap<byte[], T>> bySlot = new HashMap<>();
    private final Comparator<byte[]> order;

    /** @param order the ascending order of {@link KeyInterval} */
    public SlotKeyIndex(Comparator<byte[]> order) {
        this.order = order;
    }

    boolean isEmpty() {
        return bySlot.isEmpty();
    }

    public void put(int slot, byte[] key, T value) {
        bySlot.computeIfAbsent(slot, any -> new TreeMap<>(order)).put(key, value);
    }

    @Nullable
    T get(int slot, byte[] key) {
        NavigableMap<byte[], T> sorted = bySlot.get(slot);
        return sorted == null ? null : sorted.get(key);
    }

    public void remove(int slot, byte[] key) {
        NavigableMap<byte[], T> sorted = bySlot.get(slot);
        if (sorted != null && sorted.remove(key) != null && sorted.isEmpty()) {
            bySlot.remove(slot);
        }
    }

    /** Returns a copy of the values whose keys lie in a range of one slot. */
    public List<T> within(int slot, KeyInterval keys) {
        NavigableMap<byte[], T> sorted = bySlot.get(slot);
        return sorted == null ? List.of() : valuesWithin(sorted, keys);
    }

    /** Returns a copy of the values whose keys lie in a range. */
    public static <T> List<T> valuesWithin(NavigableMap<byte[], T> sorted, KeyInterval keys) {
        if (keys.isEmpty()) {
            return List.of();
        }
        byte[] to = keys.to();
        return List.copyOf((to == null ? sorted.tailMap(keys.from()) : sorted.subMap(keys.from(), to)).values());
    }

    void clear() {
        bySlot.clear();
    }
}
