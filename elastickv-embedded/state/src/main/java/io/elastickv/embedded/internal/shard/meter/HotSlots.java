package io.elastickv.embedded.internal.shard.meter;

import io.elastickv.embedded.internal.common.ServiceLoad;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The hot (heavily used) slots of a shard. Each has a <em>sketch</em>, which holds approximate access counts for the
 * slot's most frequently used keys. Immutable except for these counts.
 */
final class HotSlots {
    private static final byte[] QUEUE_KEY = ServiceLoad.QUEUE.toByteArray();

    /** The maximum number of hot slots to track. A hot spot is usually confined to one or two slots. */
    private static final int MAX_SLOTS = 8;
    /** The minimum operation rate of a hot slot. A lower rate cannot overload a node. */
    private static final double MIN_OPS_PER_SECOND = 100;
    /**
     * The minimum share of the shard's operations that a slot must receive to become hot. The slot must also reach
     * {@link #MIN_OPS_PER_SECOND}.
     */
    private static final double MIN_SHARE = 0.1;
    /**
     * The factor by which the thresholds {@link #MIN_OPS_PER_SECOND} and {@link #MIN_SHARE} are lowered for a slot that
     * is already hot. The slot stops being hot when it falls below either of the lowered thresholds.
     */
    private static final double HYSTERESIS = 0.5;

    private record HotSlot(int slot, SpaceSaving sketch) {}

    private final HotSlot[] slots;

    private HotSlots(List<HotSlot> slots) {
        this.slots = slots.toArray(HotSlot[]::new);
    }

    /** Counts an access to {@code key} if {@code slot} is hot. May be called from any thread. */
    void offer(int slot, byte[] key) {
        SpaceSaving sketch = of(slot);
        if (sketch != null) {
            sketch.offer(HiddenKeys.spaceOf(key) == HiddenKeys.QUEUE ? QUEUE_KEY : key);
        }
    }

    /** Returns whether the keys of {@code slot} are being counted. */
    boolean watches(int slot) {
        return of(slot) != null;
    }

    /** Returns the approximate access counts for the keys of a slot, or null if the slot is not hot. */
    private @Nullable SpaceSaving of(int slot) {
        for (HotSlot hot : slots) {
            if (hot.slot == slot) {
                return hot.sketch;
            }
        }
        return null;
    }

    /**
     * Selects the slots that are currently hot. Slots that were already hot keep the access counts of their keys,
     * scaled by {@code fade}.
     *
     * @param before the previous hot slots, or null if there were none
     * @param first the slot that {@code opsPerSecond[0]} refers to
     * @param opsPerSecond the operation rate of each slot
     * @param total the sum of all rates
     * @param fade the factor by which the counts of retained sketches are multiplied
     * @return the hot slots, or null if no slot is hot
     */
    static @Nullable HotSlots choose(
            @Nullable HotSlots before, int first, double[] opsPerSecond, double total, double fade) {
        double enough = Math.max(MIN_OPS_PER_SECOND, MIN_SHARE * total);
        if (total < MIN_OPS_PER_SECOND * HYSTERESIS) {
            return null;
        }
        List<Integer> chosen = new ArrayList<>();
        for (int i = 0; i < opsPerSecond.length; i++) {
            if (opsPerSecond[i] >= enough * HYSTERESIS) {
                boolean wasHot = before != null && before.of(first + i) != null;
                if (wasHot || opsPerSecond[i] >= enough) {
                    chosen.add(first + i);
                }
            }
        }
        if (chosen.isEmpty()) {
            return null;
        }
        chosen.sort((a, b) -> Double.compare(opsPerSecond[b - first], opsPerSecond[a - first]));
        List<HotSlot> slots = new ArrayList<>();
        for (int slot : chosen.subList(0, Math.min(MAX_SLOTS, chosen.size()))) {
            SpaceSaving kept = before == null ? null : before.of(slot);
            SpaceSaving sketch = kept != null ? kept : new SpaceSaving();
            sketch.fade(fade);
            sketch.expect(opsPerSecond[slot - first]);
            slots.add(new HotSlot(slot, sketch));
        }
        return new HotSlots(slots);
    }

    /**
     * Returns the hot slots from {@code first} to {@code last}, or null if there are none. The result and this instance
     * share the objects that count key accesses.
     */
    @Nullable
    HotSlots within(int first, int last) {
        List<HotSlot> some = Arrays.stream(slots)
                .filter(hot -> hot.slot >= first && hot.slot <= last)
                .toList();
        return some.isEmpty() ? null : new HotSlots(some);
    }

    /** Returns the most frequently used keys, grouped by slot. */
    List<MeterReading.Key> keys() {
        List<MeterReading.Key> keys = new ArrayList<>();
        for (HotSlot hot : slots) {
            for (SpaceSaving.Share share : hot.sketch.top()) {
                keys.add(new MeterReading.Key(hot.slot, share.key(), share.share()));
            }
        }
        return keys;
    }
}
