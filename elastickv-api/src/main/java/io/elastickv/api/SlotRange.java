package io.elastickv.api;

/**
 * A non-empty range of consecutive {@linkplain KeySlot slots}.
 *
 * @param first the first slot, inclusive
 * @param last the last slot, inclusive
 */
public record SlotRange(int first, int last) {

    /**
     * Creates a range.
     *
     * @param first the first slot, inclusive
     * @param last the last slot, inclusive
     * @throws IllegalArgumentException if {@code first} is greater than {@code last}, or either is not between 0 and
     *     16383
     */
    public SlotRange {
        if (first < 0 || last >= KeySlot.COUNT || first > last) {
            throw new IllegalArgumentException("slot range " + first + "-" + last + ": must be within 0-16383");
        }
    }

    /**
     * Returns whether this range contains a slot.
     *
     * @param slot the slot
     * @return {@code true} if the slot is between {@code first} and {@code last}, inclusive
     */
    public boolean contains(int slot) {
        return slot >= first && slot <= last;
    }

    /**
     * Returns the size of this range.
     *
     * @return the number of slots
     */
    public int size() {
        return last - first + 1;
    }
}
