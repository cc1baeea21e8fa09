package io.elastickv.embedded.internal.servicestate;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The intents of a shard, indexed by slot. An intent locks only keys of its own slot, and a slot has one intent for
 * each transaction that is committing there. The locks on a key are therefore found by asking those few intents.
 *
 * <p>Only the apply thread may add and remove intents. Any thread may read.
 */
final class IntentsBySlot {
    private final int firstSlot;

    /** The lists are replaced, never changed. A slot without intents has no list. */
    private final AtomicReferenceArray<@Nullable List<HeldIntent>> slots;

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
    List<HeldIntent> in(int slot) {
        int index = slot - firstSlot;
        List<HeldIntent> intents = index < 0 || index >= slots.length() ? null : slots.get(index);
        return intents == null ? List.of() : intents;
    }

    /** Returns all intents, by ascending slot. */
    List<HeldIntent> all() {
        List<HeldIntent> all = new ArrayList<>();
        for (int i = 0; i < slots.length() && !isEmpty(); i++) {
            List<HeldIntent> intents = slots.get(i);
            if (intents != null) {
                all.addAll(intents);
            }
        }
        return all;
    }

    void add(HeldIntent held) {
        int slot = held.intent.slot();
        List<HeldIntent> before = in(slot);
        List<HeldIntent> after = List.of(held);
        if (!before.isEmpty()) {
            after = new ArrayList<>(before.size() + 1);
            after.addAll(before);
            after.add(held);
        }
        count.incrementAndGet();
        slots.set(slot - firstSlot, after);
    }

    /** Removes an intent that has been added. */
    void remove(HeldIntent held) {
        int slot = held.intent.slot();
        List<HeldIntent> before = in(slot);
        List<HeldIntent> after = null;
        if (before.size() > 1) {
            after = new ArrayList<>(before);
            after.remove(held);
        }
        slots.set(slot - firstSlot, after);
        count.decrementAndGet();
    }
}
