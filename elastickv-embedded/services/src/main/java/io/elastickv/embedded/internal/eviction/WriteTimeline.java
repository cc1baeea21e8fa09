package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Estimates the order of writes across shards. An entry has no timestamp, and versions are comparable only within a
 * shard. This class therefore records the current version of every shard from time to time. Each such record is called
 * a mark. Comparing an entry's version with the marks shows between which two marks the entry was written.
 *
 * <p>Only one operation may use a timeline at a time.
 */
final class WriteTimeline {
    private static final int MAX_MARKS = 64;

    /**
     * Identifies the writes that one shard performed between two consecutive recordings of its version. Among these
     * writes, a lower version means an earlier write.
     */
    record Period(int mark, int shard) {}

    /**
     * A mark records the version that each shard had reached at one moment. {@code versions[i]} is the version of the
     * shard whose slot range ends at {@code lastSlots[i]}. {@code number} counts the marks that were created before
     * this mark, including marks that have since been dropped.
     */
    private record Mark(long number, int[] lastSlots, long[] versions) {
        int runOf(int slot) {
            int found = Arrays.binarySearch(lastSlots, slot);
            return found >= 0 ? found : -found - 1;
        }
    }

    private final Store store;
    private final List<Mark> marks = new ArrayList<>();
    private long nextNumber;

    WriteTimeline(Store store) {
        this.store = store;
    }

    /** Records the current versions of all shards, which ends the current time interval and starts the next. */
    CompletableFuture<Void> mark() {
        List<SlotRange> runs = store.shards().byOwner(0, KeySlot.COUNT - 1);
        return Futures.all(runs.stream()
                        .map(run -> store.read(
                                new TransactionQuery.Observe(run.first(), List.of(), false, false),
                                TransactionAnswer.Observed.class)))
                .thenAccept(answers -> add(new Mark(
                        nextNumber++,
                        runs.stream().mapToInt(SlotRange::last).toArray(),
                        answers.stream()
                                .mapToLong(TransactionAnswer.Observed::version)
                                .toArray())));
    }

    /**
     * Returns the time interval in which the write with this slot and version happened. {@link #mark} must have
     * completed at least once, and the result is valid only until {@code mark} is called again.
     */
    Period periodOf(int slot, long version) {
        // The versions of a slot only grow, so a binary search finds the first mark that includes the version.
        int low = 0;
        int high = marks.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            Mark mark = marks.get(middle);
            if (version <= mark.versions[mark.runOf(slot)]) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return new Period(low, marks.get(Math.min(low, marks.size() - 1)).runOf(slot));
    }

    /**
     * Appends a mark, which records every shard's version at one moment. The marks divide time into intervals. If there
     * are too many marks, the method drops one mark, and the two intervals next to that mark become one.
     *
     * <p>The timeline keeps recent time intervals short and lets old intervals grow. When there are too many intervals,
     * this method joins the two neighbors that are shortest in relation to their age. For example, an old pair with a
     * total length of 10 and an age of 100 is joined before a recent pair with a length of 2 and an age of 4. Lengths
     * and ages are counted in calls of {@link #mark}.
     */
    private void add(Mark newest) {
        marks.add(newest);
        if (marks.size() <= MAX_MARKS) {
            return;
        }
        int dropped = 1;
        double shortest = Double.MAX_VALUE;
        for (int i = 1; i < marks.size() - 1; i++) {
            long start = marks.get(i - 1).number;
            double length = (double) (marks.get(i + 1).number - start) / (newest.number - start);
            if (length < shortest) {
                shortest = length;
                dropped = i;
            }
        }
        marks.remove(dropped);
    }
}
