package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The slots that a split moves to the new shard, and the methods that choose them.
 *
 * <p>To divide a shard's load, the first of these three options that applies is used:
 *
 * <ul>
 *   <li>If one slot has more than half of the shard's load, that slot becomes a shard of its own.
 *   <li>The shard is cut once, at the slot boundary that divides the load most evenly.
 *   <li>If every single cut is too uneven, the shard is cut twice, and the new shard gets the slots between the cuts. A
 *       heavily loaded slot near the middle can make this necessary.
 * </ul>
 *
 * <p>A replica stores its data in buckets of 256 slots, each with one hash table. If a split cuts through a bucket, the
 * two resulting shards share that bucket's hash table. A cut between two buckets avoids the sharing, and is preferred
 * when the load need not be divided exactly.
 *
 * @param childSlots the slots of the new shard
 * @param part the new shard's fraction of the load, from 0 to 1
 * @param isolated the slot that becomes a shard of its own, or -1 if there is none
 */
record SplitPoint(List<SlotRange> childSlots, double part, int isolated) {

    /** The number of slots in a storage bucket. Buckets start at multiples of this number. */
    static final int SLOTS_OF_BUCKET = 256;

    /**
     * How much extra {@link #imbalance} the planner accepts in order to split a shard at a multiple of 256 slots. A
     * replica keeps each group of 256 slots in one hash table, so such a split leaves no table shared between the two
     * shards. For example, with 0.1, a 55:45 split of the load at such a boundary is preferred to a 50:50 split
     * elsewhere.
     */
    private static final double BORDER_ALLOWANCE = 0.1;

    /**
     * The tolerance for splitting a shard with one cut instead of two cuts. One cut is used if the load that it splits
     * off differs from the desired load by at most this fraction of the desired load.
     */
    private static final double GOOD_ENOUGH = 0.1;

    /** Returns the difference between the loads of the two parts, as a fraction of the total load. */
    double imbalance() {
        return Math.abs(1 - 2 * part);
    }

    /**
     * Chooses a split by load. The split either divides the load evenly or gives a dominant slot a shard of its own.
     * Returns null if the slots' loads are unknown. Also returns null if every split is more uneven than
     * {@code maxImbalance}.
     */
    static @Nullable SplitPoint byLoad(List<SlotRange> slots, SlotLoads loads, double maxImbalance) {
        int[] slot = flatten(slots);
        double[] before = prefixSums(slot, loads);
        double total = before[slot.length];
        if (slot.length < 2 || total <= 0) {
            return null;
        }
        SplitPoint isolating = isolating(slot, before);
        if (isolating != null) {
            return isolating;
        }
        int cut = nearestCut(before, total / 2);
        SplitPoint best = of(slot, cut, slot.length, (total - before[cut]) / total, -1);
        if (best.imbalance() > maxImbalance) {
            best = window(slot, before, 0.5, best);
        } else {
            best = betweenBuckets(slot, before, total, best, maxImbalance);
        }
        return best.imbalance() <= maxImbalance ? best : null;
    }

    /**
     * Returns the most even split at a boundary between storage buckets if that split is nearly as even as
     * {@code best}. Otherwise, returns {@code best}.
     */
    private static SplitPoint betweenBuckets(
            int[] slot, double[] before, double total, SplitPoint best, double maxImbalance) {
        double most = Math.min(maxImbalance, best.imbalance() + BORDER_ALLOWANCE);
        int cut = -1;
        for (int i = 1; i < slot.length; i++) {
            double imbalance = Math.abs(total - 2 * before[i]) / total;
            if (slot[i] % SLOTS_OF_BUCKET == 0 && imbalance <= most) {
                most = imbalance;
                cut = i;
            }
        }
        return cut < 0 ? best : of(slot, cut, slot.length, (total - before[cut]) / total, -1);
    }

    /**
     * Chooses a split that moves the shard's highest slots to the new shard, such that they carry about the fraction
     * {@code part} of the load. Returns null if no split comes close to that fraction or if the slots' loads are
     * unknown.
     */
    static @Nullable SplitPoint tail(List<SlotRange> slots, SlotLoads loads, double part) {
        int[] slot = flatten(slots);
        double total = 0;
        for (int one : slot) {
            total += loads.of(one);
        }
        double tail = 0;
        double nearest = BORDER_ALLOWANCE;
        SplitPoint best = null;
        for (int i = slot.length - 1; i > 0 && total > 0; i--) {
            tail += loads.of(slot[i]);
            double off = Math.abs(tail / total - part) + (slot[i] % SLOTS_OF_BUCKET == 0 ? 0 : BORDER_ALLOWANCE / 2);
            if (off < nearest) {
                nearest = off;
                best = of(slot, i, slot.length, tail / total, -1);
            }
        }
        return best;
    }

    /**
     * Chooses a split that gives the new shard about the fraction {@code part} of the load. Returns null if no range of
     * slots comes close to that fraction.
     *
     * <p>If one slot has more than half of the load, {@code part} is ignored, and that slot gets a shard of its own.
     */
    static @Nullable SplitPoint ofPart(List<SlotRange> slots, SlotLoads loads, double part) {
        int[] slot = flatten(slots);
        double[] before = prefixSums(slot, loads);
        double total = before[slot.length];
        if (slot.length < 2 || total <= 0) {
            return null;
        }
        SplitPoint isolating = isolating(slot, before);
        if (isolating != null) {
            return isolating;
        }
        int tail = nearestCut(before, (1 - part) * total);
        SplitPoint best = of(slot, tail, slot.length, 1 - before[tail] / total, -1);
        if (Math.abs(best.part - part) > GOOD_ENOUGH * part) {
            best = window(slot, before, part, best);
        }
        return Math.abs(best.part - part) <= part / 2 ? best : null;
    }

    /** Returns the cut position at which the total load of the slots before the cut is closest to {@code load}. */
    private static int nearestCut(double[] before, double load) {
        int cut = 1;
        for (int i = 2; i < before.length - 1; i++) {
            if (Math.abs(load - before[i]) < Math.abs(load - before[cut])) {
                cut = i;
            }
        }
        return cut;
    }

    /** Returns the split that isolates a slot with more than half of the load, or null if there is no such slot. */
    private static @Nullable SplitPoint isolating(int[] slot, double[] before) {
        for (int i = 0; i < slot.length; i++) {
            double part = (before[i + 1] - before[i]) / before[slot.length];
            if (part > 0.5) {
                return of(slot, i, i + 1, part, slot[i]);
            }
        }
        return null;
    }

    /** Returns the total load of the slots before each position. The last element is the load of all slots. */
    private static double[] prefixSums(int[] slot, SlotLoads loads) {
        double[] before = new double[slot.length + 1];
        for (int i = 0; i < slot.length; i++) {
            before[i + 1] = before[i] + loads.of(slot[i]);
        }
        return before;
    }

    /** Chooses a split into two halves with the same number of slots. Returns null if the shard has only one slot. */
    static @Nullable SplitPoint inTheMiddle(List<SlotRange> slots) {
        int[] slot = flatten(slots);
        return slot.length < 2 ? null : of(slot, slot.length / 2, slot.length, 0.5, -1);
    }

    /**
     * Tries to improve on the split {@code best}. The goal is to move the fraction {@code part} of the shard's load to
     * the new shard. A sliding window searches for the range of consecutive slots that comes closest to this goal.
     * Returns {@code best} if no range is better.
     */
    private static SplitPoint window(int[] slot, double[] before, double part, SplitPoint best) {
        double total = before[slot.length];
        double distance = Math.abs(best.part - part) * total;
        int from = -1;
        int to = -1;
        int end = 1;
        for (int start = 0; start < slot.length; start++) {
            end = Math.max(end, start + 1);
            while (end < slot.length && before[end] - before[start] < part * total) {
                end++;
            }
            for (int last = Math.max(start + 1, end - 1); last <= end; last++) {
                double off = Math.abs(part * total - (before[last] - before[start]));
                if (off < distance && last - start < slot.length) {
                    distance = off;
                    from = start;
                    to = last;
                }
            }
        }
        return from < 0 ? best : of(slot, from, to, (before[to] - before[from]) / total, -1);
    }

    private static SplitPoint of(int[] slot, int from, int to, double part, int isolated) {
        List<SlotRange> ranges = new ArrayList<>();
        int first = slot[from];
        for (int i = from; i < to; i++) {
            if (i + 1 == to || slot[i + 1] != slot[i] + 1) {
                ranges.add(new SlotRange(first, slot[i]));
                first = i + 1 < to ? slot[i + 1] : first;
            }
        }
        return new SplitPoint(ranges, part, isolated);
    }

    private static int[] flatten(List<SlotRange> slots) {
        int count = 0;
        for (SlotRange range : slots) {
            count += range.size();
        }
        int[] all = new int[count];
        int at = 0;
        for (SlotRange range : slots) {
            for (int slot = range.first(); slot <= range.last(); slot++) {
                all[at++] = slot;
            }
        }
        return all;
    }
}
