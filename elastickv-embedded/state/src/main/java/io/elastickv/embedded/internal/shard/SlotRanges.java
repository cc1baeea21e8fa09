package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/** An immutable set of slots. */
public final class SlotRanges {

    /** The empty set, for a shard that has handed over all its slots. */
    public static final SlotRanges NONE = new SlotRanges(List.of());

    private final List<SlotRange> ranges;
    private final BitSet bits = new BitSet(KeySlot.COUNT);

    private SlotRanges(List<SlotRange> ranges) {
        this.ranges = ranges;
        for (SlotRange range : ranges) {
            bits.set(range.first(), range.last() + 1);
        }
    }

    /** Returns the slots from {@code first} to {@code last}, inclusive. */
    public static SlotRanges of(int first, int last) {
        return of(List.of(new SlotRange(first, last)));
    }

    /**
     * Returns the union of {@code ranges}. Adjacent ranges are joined.
     *
     * @throws IllegalArgumentException if the list is empty or if ranges overlap
     */
    public static SlotRanges of(List<SlotRange> ranges) {
        if (ranges.isEmpty()) {
            throw new IllegalArgumentException("at least one slot range is required");
        }
        List<SlotRange> sorted = new ArrayList<>(ranges);
        sorted.sort(Comparator.comparingInt(SlotRange::first));
        List<SlotRange> joined = new ArrayList<>();
        for (SlotRange range : sorted) {
            SlotRange before = joined.isEmpty() ? null : joined.get(joined.size() - 1);
            if (before != null && range.first() <= before.last()) {
                throw new IllegalArgumentException("slot ranges overlap: " + ranges);
            }
            if (before != null && range.first() == before.last() + 1) {
                joined.set(joined.size() - 1, new SlotRange(before.first(), range.last()));
            } else {
                joined.add(range);
            }
        }
        return new SlotRanges(List.copyOf(joined));
    }

    /** Returns the ranges in ascending order. No two ranges are adjacent. */
    public List<SlotRange> ranges() {
        return ranges;
    }

    /** Returns whether the set is empty, in which case {@link #first} and {@link #last} must not be called. */
    public boolean isEmpty() {
        return ranges.isEmpty();
    }

    /** Returns the lowest slot. */
    public int first() {
        return ranges.get(0).first();
    }

    /** Returns the highest slot. */
    public int last() {
        return ranges.get(ranges.size() - 1).last();
    }

    /** Returns whether the set contains {@code slot}. */
    public boolean contains(int slot) {
        return bits.get(slot);
    }

    /**
     * Returns the slots below {@code slot}.
     *
     * @throws IllegalArgumentException if the result would be empty
     */
    SlotRanges below(int slot) {
        return of(ranges.stream()
                .filter(range -> range.first() < slot)
                .map(range -> new SlotRange(range.first(), Math.min(range.last(), slot - 1)))
                .toList());
    }

    /**
     * Returns the slots from {@code slot} on.
     *
     * @throws IllegalArgumentException if the result would be empty
     */
    SlotRanges from(int slot) {
        return of(ranges.stream()
                .filter(range -> range.last() >= slot)
                .map(range -> new SlotRange(Math.max(range.first(), slot), range.last()))
                .toList());
    }

    /** Returns this set extended from its highest slot up to and including {@code slot}. */
    SlotRanges upTo(int slot) {
        List<SlotRange> more = new ArrayList<>(ranges);
        more.add(new SlotRange(last() + 1, slot));
        return of(more);
    }

    /** Returns the first slot of the contiguous range that contains {@code slot}. */
    int startOfRun(int slot) {
        return runOf(slot).first();
    }

    /** Returns the last slot of the contiguous range that contains {@code slot}. */
    public int endOfRun(int slot) {
        return runOf(slot).last();
    }

    private SlotRange runOf(int slot) {
        for (SlotRange range : ranges) {
            if (range.contains(slot)) {
                return range;
            }
        }
        throw new IllegalArgumentException("slot " + slot + " is not in " + ranges);
    }

    @Override
    public String toString() {
        return ranges.toString();
    }
}
