package io.elastickv.embedded.internal.collection;

import io.elastickv.embedded.internal.heap.HeapBudget;

/**
 * The limits on the heap memory that one call on collections may use. A collection can be far larger than the free part
 * of the heap, so a call that reads too much of a collection must fail before the heap is exhausted.
 */
public final class HeapLimits {
    /** The heap that remains after 64 MiB have been set aside for the node and the application. */
    public static final long FREE_BYTES = HeapBudget.usableBytes(HeapBudget.HEAP_BYTES);

    /** The limit on the total size of the pages that one call reads. */
    public static final long PAGE_BYTES = FREE_BYTES / 2;

    /**
     * The limit on the elements that one call collects as its result. The limit is lower than the limit on pages,
     * because a result is copied several times on its way to the client.
     */
    public static final long RESULT_BYTES = Math.min(64L << 20, FREE_BYTES / 8);

    /** The region size of the G1 collector for heaps of up to 2 GiB. */
    private static final int REGION_BYTES = 1 << 20;

    private HeapLimits() {}

    /**
     * Returns the heap that an array of bytes may occupy. G1 gives whole regions to an array of half a region or more.
     */
    public static long ofArray(long length) {
        return length < REGION_BYTES / 2 ? length : (length / REGION_BYTES + 1) * REGION_BYTES;
    }
}
