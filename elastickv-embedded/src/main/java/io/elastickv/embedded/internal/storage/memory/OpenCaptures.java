package io.elastickv.embedded.internal.storage.memory;

import java.util.Arrays;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots that may refer to a store's slots. One of them can be the store's own snapshot. The others were opened
 * by stores from which this store was split. Only the apply thread changes the set, and any thread may read it.
 */
final class OpenCaptures {

    private volatile MemoryCapture[] all = {};
    private volatile @Nullable MemoryCapture own;

    /** Adds the store's own snapshot. */
    void begin(MemoryCapture capture) {
        own = capture;
        all = Stream.concat(Arrays.stream(all).filter(other -> !other.isOver()), Stream.of(capture))
                .toArray(MemoryCapture[]::new);
    }

    boolean hasOwn() {
        MemoryCapture capture = own;
        return capture != null && !capture.isOver();
    }

    void failOwn(String why) {
        MemoryCapture capture = own;
        if (capture != null) {
            capture.fail(why);
        }
    }

    /** Informs a store that takes over some slots of the snapshots that may refer to these slots. */
    void shareWith(OpenCaptures other) {
        other.all = all;
    }

    /** Hands the snapshots to a store that takes over all slots. */
    void moveTo(OpenCaptures successor) {
        shareWith(successor);
        successor.own = own;
        own = null;
    }

    /** Removes the snapshots that are closed or have failed, so that writes no longer check them. */
    void forgetFinished() {
        for (MemoryCapture capture : all) {
            if (capture.isOver()) {
                all = Arrays.stream(all).filter(other -> !other.isOver()).toArray(MemoryCapture[]::new);
                return;
            }
        }
    }

    /** See {@link SlotCapture#beforeChange}. */
    void beforeChange(Slot slot, byte[] key) {
        for (MemoryCapture capture : all) {
            SlotCapture unread = capture.unread(slot);
            if (unread != null) {
                unread.beforeChange(key);
            }
        }
    }

    /** See {@link SlotCapture#rangeDeleted}. */
    void rangeDeleted(Slot slot, KeyTree keys) {
        for (MemoryCapture capture : all) {
            SlotCapture unread = capture.unread(slot);
            if (unread != null) {
                unread.rangeDeleted(keys);
            }
        }
    }

    /** Returns whether a snapshot still has to read a slot. */
    boolean needs(Slot slot) {
        for (MemoryCapture capture : all) {
            if (capture.unread(slot) != null) {
                return true;
            }
        }
        return false;
    }
}
