package io.elastickv.embedded.internal.storage;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/**
 * How many keys each of some slots has, and all together. One thread writes, any number read beside it. A split hands
 * over thousands of counts while callers wait, most likely in code that was never compiled: so they are moved as a
 * block.
 */
final class SlotKeyCounts {

    private static final VarHandle COUNT = MethodHandles.arrayElementVarHandle(int[].class);

    private final int firstSlot;
    private final int[] counts;
    private final AtomicLong all = new AtomicLong();

    SlotKeyCounts(int firstSlot, int lastSlot) {
        this.firstSlot = firstSlot;
        this.counts = new int[lastSlot - firstSlot + 1];
    }

    /** The count of {@code slot}, at some time. Any thread. */
    int get(int slot) {
        return (int) COUNT.getOpaque(counts, slot - firstSlot);
    }

    /** As {@link #get}; what the caller reads next was not written before this count was. */
    int getAcquire(int slot) {
        return (int) COUNT.getAcquire(counts, slot - firstSlot);
    }

    /** How many keys all slots have. Any thread. */
    long all() {
        return all.getAcquire();
    }

    /** For the writer. */
    void add(int slot, int change) {
        set(slot, counts[slot - firstSlot] + change);
        all.setRelease(all.getPlain() + change);
    }

    /** For the writer, when it clears a slot; {@link #clearAll} follows in the end. */
    void clear(int slot) {
        set(slot, 0);
    }

    /** For the writer, after it has cleared every slot. */
    void clearAll() {
        all.setRelease(0);
    }

    /**
     * While the keys are loaded: one more. Each slot is for one thread at a time; {@link #loaded} follows in the end.
     */
    void load(int slot) {
        set(slot, counts[slot - firstSlot] + 1);
    }

    /** After all keys are loaded. */
    void loaded() {
        all.set(sum(firstSlot, firstSlot + counts.length - 1));
    }

    private void set(int slot, int count) {
        COUNT.setOpaque(counts, slot - firstSlot, count);
    }

    /** The counts of the slots from {@code first} to {@code last}, both included. For the writer. */
    long sum(int first, int last) {
        long sum = 0;
        for (int i = first - firstSlot; i <= last - firstSlot; i++) {
            sum += counts[i];
        }
        return sum;
    }

    /**
     * Moves the counts of the slots from {@code first} to {@code last} to {@code to}, which nobody reads yet. For the
     * writer.
     */
    void moveTo(SlotKeyCounts to, int first, int last) {
        System.arraycopy(counts, first - firstSlot, to.counts, first - to.firstSlot, last - first + 1);
        Arrays.fill(counts, first - firstSlot, last - firstSlot + 1, 0);
        long sum = to.sum(first, last);
        to.all.set(sum);
        all.setRelease(all.getPlain() - sum);
    }
}
