package io.elastickv.embedded.internal.client.watch;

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
 * <p>A shard retains changes only for a limited time. If the subscriber received all current entries before any
 * changes, a shard might drop the changes in the meantime. As soon as the entries of one slot range have been sent, the
 * subscriber therefore starts to receive that range's changes. A shard then needs to retain a change only about as long
 * as it takes to send two ranges.
 */
final class StateProgress {
    /**
     * The minimum number of slots in one step. A watch sends the current entries to its subscriber in steps, each of
     * which covers a range of slots.
     *
     * <p>After the entries of a slot range have been sent, the watch keeps one long poll open for the changes in that
     * range. With 16,384 slots and at least 256 slots per range, there are at most 64 such polls.
     */
    private static final int STEP_SLOTS = 256;

    /**
     * The minimum number of bytes in one step. A watch sends the current entries to its subscriber in steps, each of
     * which covers a range of slots.
     *
     * <p>Writes continue while the watch sends a step. The shard must keep the resulting changes in its limited history
     * until the subscriber has received the step and can fetch them. The larger the step, the more changes accumulate.
     * A step should therefore have fewer bytes than the history can hold.
     */
    private static final long STEP_BYTES = 256 << 10;

    /**
     * The overhead per entry. An entry counts toward {@link #STEP_BYTES} with the length of its value plus this
     * overhead. A shard adds the same overhead to each change when it measures its history of changes.
     */
    static final int ENTRY_OVERHEAD_BYTES = 256;

    /**
     * The fixed number of bytes that each page of entries counts toward {@link #STEP_BYTES}. Even an empty page counts,
     * because reading it takes time.
     */
    private static final int PAGE_OVERHEAD_BYTES = 4 << 10;

    /**
     * The keys that the subscriber has not received yet because {@link #select} omitted them. An entry is omitted if it
     * is newer than the subscriber's position in the stream of changes. When the key's change is delivered, the key is
     * removed from this set.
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
