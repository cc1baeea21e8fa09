package io.elastickv.embedded.internal.shard;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Counts of what is done to each of some slots; they only grow. The thread that applies counts in arrays of its own
 * without a locked instruction; other threads have a few arrays between them, chosen by thread, so that two that read
 * the same slot seldom meet in a cache line. An array for others is made when one first needs it, which for most shards
 * is never.
 *
 * <p>A split takes thousands of counts along while callers wait, most likely in code that was never compiled: so they
 * are copied as blocks.
 */
final class SlotCounters {

    /** As many as there are processors, but at most 8: beyond that threads meet seldom enough. */
    private static final int STRIPES =
            Integer.highestOneBit(Math.min(8, Math.max(2, Runtime.getRuntime().availableProcessors())));

    /** Bytes are counted behind the slots, a cache line away. */
    private static final int GAP = 8;

    private static final VarHandle COUNT = MethodHandles.arrayElementVarHandle(long[].class);

    final int first;
    final int size;
    private final long[] ownReads;
    private final long[] ownWrites;
    private final AtomicReferenceArray<long @Nullable []> otherReads = new AtomicReferenceArray<>(STRIPES);

    SlotCounters(int first, int size) {
        this.first = first;
        this.size = size;
        this.ownReads = new long[size + GAP + 1];
        this.ownWrites = new long[size + GAP + 1];
    }

    /** On the thread that applies. */
    void ownRead(int slot, int count, long bytes) {
        int at = slot - first;
        if (at >= 0 && at < size) { // otherwise it went to another shard in this moment
            add(ownReads, at, count);
            add(ownReads, size + GAP, bytes);
        }
    }

    /** On the thread that applies. */
    void ownWrite(int slot, int count) {
        int at = slot - first;
        if (at >= 0 && at < size) {
            add(ownWrites, at, count);
        }
    }

    /** On the thread that applies. */
    void ownWriteBytes(long bytes) {
        add(ownWrites, size + GAP, bytes);
    }

    /** For the only writer: others see it soon, and whole. */
    private static void add(long[] counts, int at, long more) {
        COUNT.setOpaque(counts, at, counts[at] + more);
    }

    /** On any other thread. */
    void otherRead(int slot, int count, long bytes) {
        int at = slot - first;
        if (at < 0 || at >= size) {
            return;
        }
        int stripe = (int) Thread.currentThread().getId() & STRIPES - 1;
        long[] counts = otherReads.getAcquire(stripe);
        if (counts == null) {
            counts = makeStripe(stripe);
        }
        COUNT.getAndAdd(counts, at, (long) count);
        COUNT.getAndAdd(counts, size + GAP, bytes);
    }

    private long[] makeStripe(int stripe) {
        long[] made = new long[size + GAP + 1];
        long[] before = otherReads.compareAndExchange(stripe, null, made);
        return before == null ? made : before;
    }

    /** Adds the counts of reads to {@code sums}, of which the last one gets the bytes. */
    void sumReads(long[] sums) {
        sum(ownReads, sums);
        for (int i = 0; i < STRIPES; i++) {
            long[] counts = otherReads.getAcquire(i);
            if (counts != null) {
                sum(counts, sums);
            }
        }
    }

    /** Adds the counts of writes to {@code sums}, of which the last one gets the bytes. */
    void sumWrites(long[] sums) {
        sum(ownWrites, sums);
    }

    private void sum(long[] counts, long[] sums) {
        for (int i = 0; i < size; i++) {
            sums[i] += (long) COUNT.getOpaque(counts, i);
        }
        sums[size] += (long) COUNT.getOpaque(counts, size + GAP);
    }

    /**
     * Counters for other slots, which go on from these where they are the same. What others count meanwhile is lost: it
     * is a microsecond. On the thread that applies.
     *
     * @param withBytes whether they go on from these with the bytes too, which are not known by slot
     */
    SlotCounters covering(int otherFirst, int otherSize, boolean withBytes) {
        SlotCounters other = new SlotCounters(otherFirst, otherSize);
        copy(ownReads, other, other.ownReads, withBytes);
        copy(ownWrites, other, other.ownWrites, withBytes);
        for (int i = 0; i < STRIPES; i++) {
            long[] counts = otherReads.getAcquire(i);
            if (counts != null) {
                copy(counts, other, other.makeStripe(i), withBytes);
            }
        }
        return other;
    }

    private void copy(long[] counts, SlotCounters other, long[] theirs, boolean withBytes) {
        int begin = Math.max(first, other.first);
        int end = Math.min(first + size, other.first + other.size);
        if (begin < end) {
            System.arraycopy(counts, begin - first, theirs, begin - other.first, end - begin);
        }
        if (withBytes) {
            theirs[other.size + GAP] = counts[size + GAP];
        }
    }
}
