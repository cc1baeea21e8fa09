package io.elastickv.embedded.internal.node.base;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Throttles long background work: each stretch of work is followed by a pause in proportion to it. Thread-safe. */
public final class DutyCycle {

    /** Short beside what a request takes, long beside what a thread's switch costs. */
    private static final long STRETCH_NANOS = 1_000_000;

    private final LongSupplier nanos;
    private final LongConsumer sleep;
    private volatile int pauses;

    /**
     * Makes one without pauses.
     *
     * @param nanos the monotonic clock
     * @param sleep waits so many nanoseconds, or less
     */
    public DutyCycle(LongSupplier nanos, LongConsumer sleep) {
        this.nanos = nanos;
        this.sleep = sleep;
    }

    /** One without pauses, by the clock of the system. */
    public static DutyCycle steady() {
        return new DutyCycle(System::nanoTime, LockSupport::parkNanos);
    }

    /** How many times as long as the work before it a pause is, from now on; 0 for none. */
    public void setPauses(int times) {
        pauses = times;
    }

    /** To be run between the pieces of one work, by the thread that does it. */
    public Runnable begin() {
        return new Runnable() {
            private long began = nanos.getAsLong();

            @Override
            public void run() {
                int times = pauses;
                if (times == 0) {
                    return;
                }
                long worked = nanos.getAsLong() - began;
                if (worked >= STRETCH_NANOS) {
                    sleep.accept(times * worked);
                    began = nanos.getAsLong();
                }
            }
        };
    }
}
