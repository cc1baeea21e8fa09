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
 * Tracks how much of the state has been sent after a reset. The state is sent in steps, each of which covers a range of
 * slots. The changes of completed steps are delivered in the meantime. The history therefore only has to last for two
 * steps, not for the whole state.
 */
final class StateProgress {
    /** The minimum number of slots in a step. Each step adds a poll, so there are at most 64 polls. */
    private static final int STEP_SLOTS = 256;

    /** The minimum size of a step, which should be smaller than the history of a shard. */
    private static final long STEP_BYTES = 256 << 10;

    /** The same overhead that the history counts for each change. */
    private static final int ENTRY_OVERHEAD_BYTES = 256;

    /** Counted for each page, because reading an empty page also takes time. */
    private static final int PAGE_OVERHEAD_BYTES = 4 << 10;

    /** The keys that were omitted from the state and whose changes have not been delivered yet. */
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
