package io.elastickv.embedded.internal.heap;

import java.lang.management.ManagementFactory;

/**
 * Keeps the arrays of batches out of ZGC's medium pages on a small heap (ADR 0105). An array of more than 256 KiB needs
 * such a page, which takes up to a thirty-second of the heap, and each age of objects has its own pages.
 */
public final class BatchSize {
    /** From this heap size on, the collector's headroom has at least eight medium pages. */
    private static final long LARGE_HEAP_BYTES = 2L << 30;

    /** This size leaves room for the item that completes a batch. */
    private static final int SMALL_BYTES = 128 << 10;

    private static final boolean LIMITED = HeapBudget.HEAP_BYTES < LARGE_HEAP_BYTES
            && ManagementFactory.getGarbageCollectorMXBeans().stream()
                    .anyMatch(bean -> bean.getName().startsWith("ZGC"));

    private BatchSize() {}

    /** Returns the size in bytes at which a batch should end in this JVM. */
    public static int upTo(int preferredBytes) {
        return LIMITED ? Math.min(preferredBytes, SMALL_BYTES) : preferredBytes;
    }
}
