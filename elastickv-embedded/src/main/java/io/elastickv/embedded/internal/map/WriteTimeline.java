package io.elastickv.embedded.internal.map;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.SlotAnswer;
import io.elastickv.embedded.internal.command.SlotQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Store;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Estimates the order of writes across shards. An entry has no timestamp, and versions are comparable only within a
 * shard. This class therefore records the current version of every shard from time to time. These marks divide the past
 * into periods, and the version of an entry identifies the period in which the entry was written.
 *
 * <p>Only one operation may use a timeline at a time.
 */
final class WriteTimeline {
    private static final int MAX_MARKS = 64;

    /** The writes of one shard between two marks. Within a period, a lower version means an earlier write. */
    record Period(int mark, int shard) {}

    /** The version that each run of slots had reached. {@code number} counts all marks, including dropped ones. */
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

    /** Reads the current versions of all shards and ends the current period. */
    CompletableFuture<Void> mark() {
        List<SlotRange> runs = store.byOwner(0, KeySlot.COUNT - 1);
        return Futures.all(runs.stream()
                        .map(run -> store.read(
                                new SlotQuery.Observe(run.first(), List.of(), false, false),
                                SlotAnswer.Observed.class)))
                .thenAccept(answers -> add(new Mark(
                        nextNumber++,
                        runs.stream().mapToInt(SlotRange::last).toArray(),
                        answers.stream().mapToLong(SlotAnswer.Observed::version).toArray())));
    }

    /** Returns the period of a write. The result is valid until the next mark. At least one mark must exist. */
    Period periodOf(int slot, long version) {
        int run = 0;
        for (int i = 0; i < marks.size(); i++) {
            Mark mark = marks.get(i);
            run = mark.runOf(slot);
            if (version <= mark.versions[run]) {
                return new Period(i, run);
            }
        }
        return new Period(marks.size(), run);
    }

    /** Keeps the number of marks bounded by joining the two neighboring periods that are shortest for their age. */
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
