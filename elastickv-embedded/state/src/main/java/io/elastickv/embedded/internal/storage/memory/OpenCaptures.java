package io.elastickv.embedded.internal.storage.memory;

import java.util.Arrays;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The set of open snapshots that may refer to a store's slots. The set can contain a snapshot that the store opened
 * itself. The set can also contain snapshots opened by earlier owners of the slots, before a shard split. Only the
 * apply thread changes the set, and any thread may read the set.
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

    /**
     * Passes this store's open snapshots on to a store that takes over some of the slots, as in a shard split. The
     * snapshots may not have read those slots yet, so the new store must also preserve old values for them.
     * {@code other} is the new store's set of snapshots.
     */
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
