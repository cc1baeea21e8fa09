package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.SlotMovedException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;

/** Adds up the counters of a {@link MemoryStore} over a range of slots. Thread-safe. */
final class RangeCounter {

    private final MemoryStore store;

    /**
     * A counter that is odd while slots are moving to another store. During such a move, the store's totals are not
     * valid.
     */
    private final AtomicInteger handOvers = new AtomicInteger();

    RangeCounter(MemoryStore store) {
        this.store = store;
    }

    /**
     * Marks the start of a move of slots to another store. Until {@link #endHandOver} is called, the counting methods
     * throw {@link SlotMovedException}, so that their callers retry.
     */
    void beginHandOver() {
        handOvers.incrementAndGet();
    }

    void endHandOver() {
        handOvers.incrementAndGet();
    }

    /** Adds up a counter over a range of slots, or reads the store's total if the range covers the whole store. */
    long sum(int first, int last, ToLongFunction<SlotTable> total, ToLongFunction<Slot> counter) {
        int before = handOvers.get();
        long sum = 0;
        if (first == store.firstSlot() && last == store.lastSlot() && first < last) {
            sum = total.applyAsLong(store.table());
        } else {
            for (int number = store.table().next(first);
                    number <= last;
                    number = store.table().next(number + 1)) {
                sum += store.read(number, reader -> reader instanceof Slot slot ? counter.applyAsLong(slot) : 0L);
            }
        }
        checkNoHandOver(before, last);
        return sum;
    }

    /**
     * Throws {@link SlotMovedException} if slots were moving to another store at any time during a count, because the
     * count may then be wrong. {@code before} is the value of {@link #handOvers} at the start of the count.
     */
    private void checkNoHandOver(int before, int last) {
        store.checkKept(last);
        if (before % 2 != 0 || handOvers.get() != before) {
            throw new SlotMovedException(last + 1);
        }
    }

    /** See {@link MemoryStore#countMap}. */
    long countMap(byte[] mapPrefix, int first, int last, long nowMillis) {
        int before = handOvers.get();
        store.checkKept(last);
        SlotTable slots = store.table();
        KeyInterval keys = KeyInterval.withPrefix(mapPrefix);
        long count = 0;
        int slot = slots.groups.nextSlot(mapPrefix, first);
        while (slot <= last) {
            int block = slot / GroupCounts.BLOCK_SLOTS;
            int blockFirst = Math.max(store.firstSlot(), block * GroupCounts.BLOCK_SLOTS);
            int blockLast = Math.min(store.lastSlot(), (block + 1) * GroupCounts.BLOCK_SLOTS - 1);
            boolean wholeBlock = first <= blockFirst && slot <= blockLast && blockLast <= last;
            if (wholeBlock && slots.nextWithExpired(slot, blockLast, nowMillis) > blockLast) {
                count += slots.groups.count(mapPrefix, block);
                slot = slots.groups.nextSlot(mapPrefix, blockLast + 1);
                continue;
            }
            while (slot <= last && slot / GroupCounts.BLOCK_SLOTS == block) {
                count += store.read(slot, reader -> reader.countLive(keys, nowMillis));
                slot = slots.groups.nextSlot(mapPrefix, slot + 1);
            }
        }
        checkNoHandOver(before, last);
        return count;
    }
}
