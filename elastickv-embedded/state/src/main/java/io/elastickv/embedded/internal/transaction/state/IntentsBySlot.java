package io.elastickv.embedded.internal.transaction.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The intents of a shard, indexed by slot. An intent locks only keys of its own slot, and a slot has one intent for
 * each transaction that is committing there. The locks on a key are therefore found by asking those intents.
 *
 * <p>Only the apply thread may add and remove intents. Any thread may read.
 */
final class IntentsBySlot {
    private final int firstSlot;

    /** An element is null until the slot gets its first intent. */
    private final AtomicReferenceArray<@Nullable SlotIntents> slots;

    private final AtomicInteger count = new AtomicInteger();

    /** Creates an empty index for a range of slots, which may be empty. */
    IntentsBySlot(int firstSlot, int lastSlot) {
        this.firstSlot = firstSlot;
        this.slots = new AtomicReferenceArray<>(Math.max(0, lastSlot - firstSlot + 1));
    }

    boolean isEmpty() {
        return count.get() == 0;
    }

    /** Returns the intents of a slot. The result is empty for a slot of another shard. */
    SlotIntents in(int slot) {
        int index = slot - firstSlot;
        SlotIntents intents = index < 0 || index >= slots.length() ? null : slots.get(index);
        return intents == null ? SlotIntents.NONE : intents;
    }

    /** Returns all intents, by ascending slot. */
    List<HeldIntent> all() {
        List<HeldIntent> all = new ArrayList<>();
        for (int i = 0; i < slots.length() && !isEmpty(); i++) {
            Collection<HeldIntent> intents = in(firstSlot + i).all();
            if (!intents.isEmpty()) {
                all.addAll(intents);
            }
        }
        return all;
    }

    void add(HeldIntent held) {
        int slot = held.intent.slot();
        count.incrementAndGet();
        slots.set(slot - firstSlot, in(slot).add(held));
    }

    /** Removes an intent that has been added. */
    void remove(HeldIntent held) {
        int slot = held.intent.slot();
        slots.set(slot - firstSlot, in(slot).remove(held));
        count.decrementAndGet();
    }
}
