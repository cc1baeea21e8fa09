package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Records the recently changed keys, but only for the slots in which transactions have read key ranges. Each slot has a
 * separate history, so that writes to other slots cannot push out the changes that a transaction needs to check.
 */
final class RangeChanges {
    private static final int MAX_CHANGES_PER_SLOT = 1_024;

    /** The approximate heap size of all histories together. */
    private static final int MAX_BYTES = 256 << 10;

    /** The approximate heap size of an empty history, and of a change without its keys. */
    private static final int OVERHEAD_BYTES = 128;

    private record Change(KeyInterval keys, long version) {
        int bytes() {
            byte[] to = keys.to();
            return OVERHEAD_BYTES + keys.from().length + (to == null ? 0 : to.length);
        }
    }

    private static final class History {
        /** All changes after {@link #floor}, the newest first. */
        final Deque<Change> changes = new ArrayDeque<>(2);

        long floor;

        History(long floor) {
            this.floor = floor;
        }
    }

    /**
     * The slots that have an entry in {@link #histories}. Every write checks this set, which unlike the map needs no
     * hash lookup and no allocation.
     */
    private final BitSet followed = new BitSet();

    /** The histories by slot. The slot that was read least recently comes first. */
    private final Map<Integer, History> histories = new LinkedHashMap<>();

    private long bytes;

    /** Starts a history for a slot unless the slot has one. */
    void follow(int slot, long presentVersion) {
        History history = histories.remove(slot);
        if (history == null) {
            history = new History(presentVersion);
            followed.set(slot);
            bytes += OVERHEAD_BYTES;
        }
        histories.put(slot, history);
        limitSize();
    }

    void changed(int slot, byte[] key, long version) {
        if (followed.get(slot)) {
            changed(slot, KeyInterval.ALL.atLeast(key).atMost(key), version);
        }
    }

    void changed(int slot, KeyInterval keys, long version) {
        History history = histories.get(slot);
        if (history == null) {
            return;
        }
        Change change = new Change(keys, version);
        history.changes.addFirst(change);
        bytes += change.bytes();
        if (history.changes.size() > MAX_CHANGES_PER_SLOT) {
            dropOldestChange(history);
        }
        limitSize();
    }

    private void dropOldestChange(History history) {
        Change oldest = history.changes.removeLast();
        history.floor = oldest.version;
        bytes -= oldest.bytes();
    }

    private void limitSize() {
        while (bytes > MAX_BYTES) {
            int slot = histories.keySet().iterator().next();
            History history = Objects.requireNonNull(histories.get(slot));
            if (history.changes.isEmpty()) {
                histories.remove(slot);
                followed.clear(slot);
                bytes -= OVERHEAD_BYTES;
            } else {
                dropOldestChange(history);
            }
        }
    }

    /** Returns whether it is certain that no key in a range has changed after a version. */
    boolean isUnchanged(int slot, KeyInterval keys, long version) {
        History history = histories.get(slot);
        if (history == null || version < history.floor) {
            return false;
        }
        for (Change change : history.changes) {
            if (change.version <= version) {
                break;
            } else if (change.keys.overlaps(keys)) {
                return false;
            }
        }
        return true;
    }
}
