package io.elastickv.embedded.internal.storage;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Ends a read early once its caller has stopped waiting. A store calls {@link #check} during its long reads. */
public final class AwaitedReads {
    private static final ThreadLocal<@Nullable BooleanSupplier> AWAITED = new ThreadLocal<>();

    private AwaitedReads() {}

    /** Signals that nobody waits for the result of a read. */
    public static final class Abandoned extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private Abandoned() {
            super("the caller has stopped waiting for the read", null, false, false);
        }
    }

    /** Throws {@link Abandoned} if the current thread runs a read that is no longer awaited. */
    public static void check() {
        BooleanSupplier awaited = AWAITED.get();
        if (awaited != null && !awaited.getAsBoolean()) {
            throw new Abandoned();
        }
    }

    /**
     * Runs reads for as long as they are awaited. Calls cannot be nested.
     *
     * @throws Abandoned if {@code awaited} has returned false
     */
    public static <T> T call(BooleanSupplier awaited, Supplier<T> reads) {
        AWAITED.set(awaited);
        try {
            check();
            return reads.get();
        } finally {
            AWAITED.remove();
        }
    }
}
