package io.elastickv.embedded.internal.shard.meter;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Counts the reads and writes of each slot in a range. The counts only grow. The thread that applies the shard's
 * commands (the apply thread) counts in its own arrays without atomic instructions.
 *
 * <p>Threads other than the shard's apply thread count their reads in a few shared arrays, called stripes. A thread's
 * ID selects its stripe, so two threads that read the same slot rarely contend for a cache line. Most shards count
 * reads only on the apply thread, so a stripe is not allocated until it is first used.
 *
 * <p>A shard split copies thousands of counters while requests wait. Splits are rare, so the JIT has probably not
 * compiled that code, and a loop would be slow. The counters are therefore copied with bulk array copies.
 */
final class SlotCounters {

    /**
     * The number of counter arrays (stripes) that are shared by all threads except the thread that applies commands.
     * The number grows with the processor count, but only up to 32, which bounds the memory. Reads under a lease run on
     * the application's threads, so there are more stripes than processors.
     */
    private static final int STRIPES =
            Integer.highestOneBit(Math.min(32, 4 * Runtime.getRuntime().availableProcessors()));

    /** The offset of the byte counter from the end of the per-slot counters, which leaves one cache line unused. */
    private static final int BYTES = 8;

    /** The offset of the counter for all slots together. */
    private static final int TOTAL = BYTES + 1;

    private static final VarHandle COUNT = MethodHandles.arrayElementVarHandle(long[].class);

    final int first;
    final int size;
    private final long[] ownReads;
    private final long[] ownWrites;
    private final AtomicReferenceArray<long @Nullable []> otherReads = new AtomicReferenceArray<>(STRIPES);

    SlotCounters(int first, int size) {
        this.first = first;
        this.size = size;
        this.ownReads = new long[size + TOTAL + 1];
        this.ownWrites = new long[size + TOTAL + 1];
    }

    /** Counts reads on the apply thread. */
    void ownRead(int slot, int count, long bytes) {
        int at = slot - first;
        // If the slot is outside this object's range, it has just moved to another shard. Do not count the read.
        if (at >= 0 && at < size) {
            add(ownReads, at, count);
            add(ownReads, size + TOTAL, count);
            add(ownReads, size + BYTES, bytes);
        }
    }

    /** Counts writes on the apply thread. */
    void ownWrite(int slot, int count) {
        int at = slot - first;
        if (at >= 0 && at < size) {
            add(ownWrites, at, count);
            add(ownWrites, size + TOTAL, count);
        }
    }

    /** Counts written bytes on the apply thread. */
    void ownWriteBytes(long bytes) {
        add(ownWrites, size + BYTES, bytes);
    }

    /** Adds to a counter that has a single writer. Other threads soon see the new value, and never see a torn value. */
    private static void add(long[] counts, int at, long more) {
        COUNT.setOpaque(counts, at, counts[at] + more);
    }

    /** Counts reads on any thread other than the apply thread. */
    void otherRead(int slot, int count, long bytes) {
        int at = slot - first;
        if (at < 0 || at >= size) {
            return;
        }
        int stripe = (int) Thread.currentThread().threadId() & STRIPES - 1;
        long[] counts = otherReads.getAcquire(stripe);
        if (counts == null) {
            counts = makeStripe(stripe);
        }
        COUNT.getAndAdd(counts, at, (long) count);
        COUNT.getAndAdd(counts, size + TOTAL, (long) count);
        COUNT.getAndAdd(counts, size + BYTES, bytes);
    }

    private long[] makeStripe(int stripe) {
        long[] made = new long[size + TOTAL + 1];
        long[] before = otherReads.compareAndExchange(stripe, null, made);
        return before == null ? made : before;
    }

    /** Adds the per-slot read counts to {@code sums}, and the byte count to the last element of {@code sums}. */
    void sumReads(long[] sums) {
        sum(ownReads, sums);
        for (int i = 0; i < STRIPES; i++) {
            long[] counts = otherReads.getAcquire(i);
            if (counts != null) {
                sum(counts, sums);
            }
        }
    }

    /** Adds the per-slot write counts to {@code sums}, and the byte count to the last element of {@code sums}. */
    void sumWrites(long[] sums) {
        sum(ownWrites, sums);
    }

    /** Returns the number of reads, including those of slots that are no longer covered. */
    long totalReads() {
        long total = total(ownReads);
        for (int i = 0; i < STRIPES; i++) {
            long[] counts = otherReads.getAcquire(i);
            total += counts == null ? 0 : total(counts);
        }
        return total;
    }

    /** Returns the number of writes, including those of slots that are no longer covered. */
    long totalWrites() {
        return total(ownWrites);
    }

    /** Returns a number that grows whenever anything is counted. */
    long changes() {
        return totalReads() + totalWrites() + (long) COUNT.getOpaque(ownWrites, size + BYTES);
    }

    private long total(long[] counts) {
        return (long) COUNT.getOpaque(counts, size + TOTAL);
    }

    private void sum(long[] counts, long[] sums) {
        for (int i = 0; i < size; i++) {
            sums[i] += (long) COUNT.getOpaque(counts, i);
        }
        sums[size] += (long) COUNT.getOpaque(counts, size + BYTES);
    }

    /**
     * Returns a copy of these counters that covers {@code otherSize} slots, starting at {@code otherFirst}. A slot that
     * both objects cover keeps its counts. Must be called on the apply thread.
     *
     * <p>Copying takes about a microsecond. If another thread counts a read during that time, the copy may miss that
     * read.
     *
     * @param withTotals whether to copy the byte counts and the totals too, which are not tracked per slot
     */
    SlotCounters covering(int otherFirst, int otherSize, boolean withTotals) {
        SlotCounters other = new SlotCounters(otherFirst, otherSize);
        copy(ownReads, other, other.ownReads, withTotals);
        copy(ownWrites, other, other.ownWrites, withTotals);
        for (int i = 0; i < STRIPES; i++) {
            long[] counts = otherReads.getAcquire(i);
            if (counts != null) {
                copy(counts, other, other.makeStripe(i), withTotals);
            }
        }
        return other;
    }

    private void copy(long[] counts, SlotCounters other, long[] theirs, boolean withTotals) {
        int begin = Math.max(first, other.first);
        int end = Math.min(first + size, other.first + other.size);
        if (begin < end) {
            System.arraycopy(counts, begin - first, theirs, begin - other.first, end - begin);
        }
        if (withTotals) {
            theirs[other.size + BYTES] = counts[size + BYTES];
            theirs[other.size + TOTAL] = counts[size + TOTAL];
        }
    }
}
