package io.elastickv.embedded.internal.placement.plan.model;

import io.elastickv.api.SlotRange;
import java.util.Arrays;
import java.util.List;

/** An immutable, sparse table of the operations per second of each slot. A slot without an entry has no load. */
public final class SlotLoads {

    /** The empty table, which is used when no slot's load is known. */
    public static final SlotLoads UNKNOWN = new SlotLoads(new int[0], new double[0]);

    private final int[] slots;
    private final double[] loads;
    private final double total;

    private SlotLoads(int[] slots, double[] loads) {
        this.slots = slots;
        this.loads = loads;
        double sum = 0;
        for (double load : loads) {
            sum += load;
        }
        this.total = sum;
    }

    /**
     * Returns a table with copies of the given arrays.
     *
     * @param slots the slots in ascending order
     * @param loads the load of each slot
     * @throws IllegalArgumentException if the arrays differ in length or the slots are not strictly ascending
     */
    public static SlotLoads of(int[] slots, double[] loads) {
        if (slots.length != loads.length) {
            throw new IllegalArgumentException(slots.length + " slots, but " + loads.length + " loads");
        }
        for (int i = 1; i < slots.length; i++) {
            if (slots[i] <= slots[i - 1]) {
                throw new IllegalArgumentException(
                        "the slots must be ascending, but slot " + slots[i] + " follows slot " + slots[i - 1]);
            }
        }
        return new SlotLoads(slots.clone(), loads.clone());
    }

    /** Returns the slot-by-slot sum of both tables, omitting the slots without load. */
    public SlotLoads plus(SlotLoads other) {
        int[] sumSlots = new int[slots.length + other.slots.length];
        double[] sums = new double[sumSlots.length];
        int count = 0;
        int mine = 0;
        int theirs = 0;
        while (mine < slots.length || theirs < other.slots.length) {
            int mySlot = mine < slots.length ? slots[mine] : Integer.MAX_VALUE;
            int theirSlot = theirs < other.slots.length ? other.slots[theirs] : Integer.MAX_VALUE;
            double sum = (mySlot <= theirSlot ? loads[mine++] : 0) + (theirSlot <= mySlot ? other.loads[theirs++] : 0);
            if (sum > 0) {
                sumSlots[count] = Math.min(mySlot, theirSlot);
                sums[count++] = sum;
            }
        }
        return new SlotLoads(Arrays.copyOf(sumSlots, count), Arrays.copyOf(sums, count));
    }

    /** Returns the load of a slot, or 0 if the slot has no entry. */
    public double of(int slot) {
        int at = Arrays.binarySearch(slots, slot);
        return at < 0 ? 0 : loads[at];
    }

    /** A callback that receives each slot and its load. */
    public interface Visitor {
        /** Receives one slot. The slots are visited in ascending order. */
        void visit(int slot, double load);
    }

    /** Visits the slots whose load is known. */
    public void forEach(Visitor visitor) {
        for (int i = 0; i < slots.length; i++) {
            visitor.visit(slots[i], loads[i]);
        }
    }

    /**
     * Returns whether all slots with a known load lie between the start of the first range and the end of the last
     * range. The ranges must be in ascending order.
     */
    public boolean isWithin(List<SlotRange> ranges) {
        return slots.length == 0
                || (slots[0] >= ranges.get(0).first()
                        && slots[slots.length - 1]
                                <= ranges.get(ranges.size() - 1).last());
    }

    /** Returns the sum of all loads. */
    public double total() {
        return total;
    }
}
