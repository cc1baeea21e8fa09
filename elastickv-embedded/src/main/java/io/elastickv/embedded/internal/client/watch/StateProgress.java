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
 * <p>The current entries are sent to the subscriber in steps, each of which covers a range of slots. Changes that
 * happen meanwhile must be sent too, and a shard retains its recent changes only for a limited time. As soon as a step
 * is complete, the subscriber therefore starts to receive the changes in that step's slots. A shard then has to retain
 * a change only for the duration of two steps, instead of until all entries have been sent.
 */
final class StateProgress {
    /**
     * The minimum number of slots in one step. A watch sends the current entries to its subscriber in steps, each of
     * which covers a range of slots. For each completed step, the watch keeps one request open that waits for changes
     * in that step's slots. With 16,384 slots in total, this minimum limits the steps, and thus the open requests, to
     * 64.
     */
    private static final int STEP_SLOTS = 256;

    /**
     * The minimum number of bytes in one step. A watch sends the current entries to its subscriber in steps, each of
     * which covers a range of slots, and a step may end once it has sent this many bytes. A step should be smaller than
     * the history of recent changes that a shard retains, because the subscriber later needs the changes that happened
     * during the step.
     */
    private static final long STEP_BYTES = 256 << 10;

    /**
     * The fixed number of bytes that each entry counts toward {@link #STEP_BYTES}, in addition to the length of its
     * value. A shard adds the same number for each change when it measures its history of recent changes.
     */
    static final int ENTRY_OVERHEAD_BYTES = 256;

    /**
     * The fixed number of bytes that each page of entries counts toward {@link #STEP_BYTES}. Even an empty page counts,
     * because reading it takes time.
     */
    private static final int PAGE_OVERHEAD_BYTES = 4 << 10;

    /**
     * The keys that the subscriber still lacks. {@link #select} omitted their entries because they were written after
     * the subscriber's position in the stream of changes. A key is removed from this set when its change is delivered.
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
