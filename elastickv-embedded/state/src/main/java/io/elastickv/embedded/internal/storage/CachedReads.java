package io.elastickv.embedded.internal.storage;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Forbids the current thread to wait for a store's disk. A read that would wait throws {@link Miss} instead. */
public final class CachedReads {
    private static final ThreadLocal<boolean[]> REQUIRED = ThreadLocal.withInitial(() -> new boolean[1]);

    private CachedReads() {}

    /** Signals that a read needs the disk, or would examine too many keys for an event loop. */
    public static final class Miss extends RuntimeException {
        private static final long serialVersionUID = 1L;

        /** Creates an exception without a stack trace, because misses are frequent. */
        public Miss() {
            super("the data is not cached", null, false, false);
        }
    }

    /** Returns whether the current thread may read only cached data. */
    public static boolean areRequired() {
        return REQUIRED.get()[0];
    }

    /**
     * Runs reads without waiting for a disk.
     *
     * @throws Miss if a read needs the disk
     */
    public static <T extends @Nullable Object> T call(Supplier<T> reads) {
        boolean[] required = REQUIRED.get();
        boolean before = required[0];
        required[0] = true;
        try {
            return reads.get();
        } finally {
            required[0] = before;
        }
    }
}
