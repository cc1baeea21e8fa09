package io.elastickv.embedded.internal.node.base;

import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Throttles long background work by following each period of work with a pause of proportional length. Thread-safe. */
public final class DutyCycle {

    /**
     * The minimum period of work between pauses: short compared to a request, but long compared to a context switch.
     */
    private static final long STRETCH_NANOS = 1_000_000;

    /**
     * The maximum length of a pause. A pause is normally proportional to the preceding step of work. However, a step
     * that took very long was probably blocked rather than busy, so an equally long pause would delay the job
     * needlessly.
     */
    private static final long MAX_PAUSE_NANOS = 1_000_000_000;

    private final LongSupplier nanos;
    private final LongConsumer sleep;
    private volatile int pauses;

    /**
     * Creates a duty cycle that does not pause until {@link #setPauses} is called.
     *
     * @param nanos the monotonic clock
     * @param sleep sleeps for at most the given number of nanoseconds
     */
    public DutyCycle(LongSupplier nanos, LongConsumer sleep) {
        this.nanos = nanos;
        this.sleep = sleep;
    }

    /** Sets the length of each pause as a multiple of the preceding period of work. Zero disables pauses. */
    public void setPauses(int times) {
        pauses = times;
    }

    /** Starts throttling one job. The working thread must run the returned task between the steps of the job. */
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
                    sleep.accept(Math.min(times * worked, MAX_PAUSE_NANOS));
                    began = nanos.getAsLong();
                }
            }
        };
    }
}
