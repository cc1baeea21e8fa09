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
 * How far the state after a reset is sent. It goes in steps of slots, and the changes of those that are done are
 * followed meanwhile: so the history has to last for two steps, not for all of the state.
 */
final class StateProgress {
    /** Each step adds a poll, of which there are then 64 at most. */
    private static final int STEP_SLOTS = 256;

    /** Small against the history of a shard. */
    private static final long STEP_BYTES = 256 << 10;

    /** As the history counts a change. */
    private static final int ENTRY_OVERHEAD_BYTES = 256;

    /** An empty page takes time too. */
    private static final int PAGE_OVERHEAD_BYTES = 4 << 10;

    /** Keys that were left out of the state, and whose changes have not been delivered yet. */
    private final Set<Bytes> missing = new HashSet<>();

    private int firstOfStep;
    private long bytes;
    private boolean allRead;

    /** The entries to send. One that was written after the cursor is left out: it follows as a change, in its order. */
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

    /** Ends a step before this slot, and returns its first one. */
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
