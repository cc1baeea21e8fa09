package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.VersionedValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks how many of the current entries a watch's subscriber has received after a reset. The entries are sent in
 * steps, each of which covers a range of slots. As soon as a step is complete, new changes in its slots are delivered
 * too. A shard therefore has to retain its recent changes only for the duration of two steps, not until all entries
 * have been sent.
 */
final class StateProgress {
    /**
     * The minimum number of slots whose entries are sent in one step. Each completed step starts a long poll for the
     * changes in its slots, and this minimum limits the number of steps to 64.
     */
    private static final int STEP_SLOTS = 256;

    /**
     * The minimum number of bytes that are sent in one step. A step should be smaller than the history of changes that
     * a shard retains.
     */
    private static final long STEP_BYTES = 256 << 10;

    /**
     * The bytes that each entry adds to the size of a step, in addition to its value. A shard's history of changes
     * counts the same overhead for each change.
     */
    private static final int ENTRY_OVERHEAD_BYTES = 256;

    /** The bytes that each page adds to the size of a step, because even reading an empty page takes time. */
    private static final int PAGE_OVERHEAD_BYTES = 4 << 10;

    /**
     * The keys whose entries were not sent because they changed after the cursor, and whose changes have not been
     * delivered yet.
     */
    private final Set<Bytes> missing = new HashSet<>();

    private int firstOfStep;
    private long bytes;
    private boolean allRead;

    /** Returns the entries to send. An entry that is newer than the cursor is omitted and follows later as a change. */
    List<Map.Entry<Bytes, VersionedValue>> select(EntryPage page, Cursor cursor) {
        List<Map.Entry<Bytes, VersionedValue>> selected = new ArrayList<>();
        bytes += PAGE_OVERHEAD_BYTES;
        page.entries().forEach((key, entry) -> {
            int slot = KeySlot.of(key);
            bytes += ENTRY_OVERHEAD_BYTES + entry.value().length();
            if (entry.version() <= cursor.within(slot, slot).get(0).position().version()) {
                selected.add(Map.entry(key, entry));
            } else {
                missing.add(key);
            }
        });
        return selected;
    }

    boolean isStepDue(int nextSlot) {
        return nextSlot - firstOfStep >= STEP_SLOTS && bytes >= STEP_BYTES;
    }

    /** Ends the current step before {@code nextSlot} and returns the first slot of that step. */
    int endStep(int nextSlot) {
        int first = firstOfStep;
        firstOfStep = nextSlot;
        bytes = 0;
        allRead = nextSlot == KeySlot.COUNT;
        return first;
    }

    void changeDelivered(Bytes key) {
        missing.remove(key);
    }

    boolean isComplete() {
        return allRead && missing.isEmpty();
    }
}
