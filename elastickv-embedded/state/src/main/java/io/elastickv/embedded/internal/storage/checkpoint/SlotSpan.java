package io.elastickv.embedded.internal.storage.checkpoint;

/**
 * A non-empty range of consecutive slots.
 *
 * @param first the first slot, inclusive
 * @param last the last slot, inclusive
 */
public record SlotSpan(int first, int last) {

    static final int MAX_SLOT = 16383;

    public SlotSpan {
        if (first < 0 || last > MAX_SLOT || first > last) {
            throw new IllegalArgumentException("slots " + first + "-" + last + ": must be within 0-" + MAX_SLOT);
        }
    }
}
