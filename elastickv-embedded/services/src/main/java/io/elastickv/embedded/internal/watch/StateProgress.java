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
 * Tracks the progress of a watch's reset, in which the subscriber receives all current entries of the watch.
 *
 * <p>The subscriber receives the current entries in steps, each of which covers a range of slots. The subscriber must
 * also receive the changes that happen during these steps.
 *
 * <p>A watch starts to deliver the changes of a slot range as soon as it has sent that range's current entries. If the
 * watch first sent the entries of all ranges, the changes might be gone by then, because a shard retains them only for
 * a limited time. With the early start, a shard has to retain a change only for about the time that it takes to send
 * two ranges.
 */
final class StateProgress {
    /**
     * The minimum number of slots in one step. A watch sends the current entries to its subscriber in steps, each of
     * which covers a range of slots.
     *
     * <p>A minimum size for the slot ranges limits the number of open requests. For each range that it has finished
     * sending, a watch keeps one request (a long poll) open to receive later changes. With 16,384 slots and at least
     * 256 slots per range, there are at most 64 such requests.
     */
    private static final int STEP_SLOTS = 256;

    /**
     * The minimum number of bytes in one step. A watch sends the current entries to its subscriber in steps, each of
     * which covers a range of slots.
     *
     * <p>This value should be smaller than the history in which a shard keeps its recent changes. A watch first sends
     * the current entries of a slot range, and only then fetches the changes that were made to the range in the
     * meantime. The more bytes the range has, the longer the sending takes and the more changes pile up. If the history
     * overflows, the shard drops changes that the watch still needs.
     */
    private static final long STEP_BYTES = 256 << 10;

    /**
     * The number of bytes that is added to the length of each entry's value when a watch measures how much data it has
     * sent (see {@link #STEP_BYTES}). A shard adds the same number to each change when it measures the recent changes
     * that it keeps for watches, so the two sizes are comparable.
     */
    static final int ENTRY_OVERHEAD_BYTES = 256;

    /**
     * The fixed number of bytes that each page of entries counts toward {@link #STEP_BYTES}. Even an empty page counts,
     * because reading it takes time.
     */
    private static final int PAGE_OVERHEAD_BYTES = 4 << 10;

    /**
     * The keys whose entries {@link #select} has skipped, and that the subscriber is therefore still missing. An entry
     * is skipped if it is so new that the subscriber has yet to receive the change event for it. That event will bring
     * the value instead. When a change event for the key is delivered, the key is removed from this set.
     */
    private final Set<Bytes> missing = new HashSet<>();

    private int firstOfStep;
    private long bytes;
    private boolean allRead;

    /**
     * Returns the entries of {@code page} to send to the subscriber. {@code cursor} is the subscriber's position in the
     * stream of changes. An entry that was written after that position is omitted, because the subscriber will receive
     * it as a change.
     */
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

    /**
     * Ends the current range of slots, so that the next range starts at {@code nextSlot}. Returns the first slot of the
     * range that has ended.
     */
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
