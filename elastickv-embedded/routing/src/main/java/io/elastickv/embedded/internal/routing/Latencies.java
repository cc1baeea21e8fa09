package io.elastickv.embedded.internal.routing;

import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/** A histogram of the durations of the requests that ended in the last 10 to 20 seconds. Thread-safe. */
public final class Latencies {

    static final long WINDOW_NANOS = 10_000_000_000L;

    /**
     * A bucket is the exponent and the first three fraction bits of a {@code float}, which gives steps of up to 12.5 %.
     */
    private static final int SHIFT = 20;

    private static final int FIRST = Float.floatToRawIntBits(1) >> SHIFT;
    private static final int BUCKETS = bucketOf(Long.MAX_VALUE) + 1;

    private record Window(long startNanos, AtomicIntegerArray counts, AtomicIntegerArray earlier) {}

    private final LongSupplier clock;
    private final AtomicReference<Window> window;

    Latencies(LongSupplier clock) {
        this.clock = clock;
        this.window = new AtomicReference<>(emptyWindow(clock.getAsLong()));
    }

    private static Window emptyWindow(long startNanos) {
        return new Window(startNanos, new AtomicIntegerArray(BUCKETS), new AtomicIntegerArray(BUCKETS));
    }

    private static int bucketOf(long nanos) {
        return (Float.floatToRawIntBits((float) Math.max(1, nanos)) >> SHIFT) - FIRST;
    }

    /** Records a request that ends now. */
    void add(long startNanos) {
        try {
            long nowNanos = clock.getAsLong();
            windowAt(nowNanos).counts.incrementAndGet(bucketOf(nowNanos - startNanos));
        } catch (OutOfMemoryError ignored) {
            // The request must still be completed.
        }
    }

    private Window windowAt(long nowNanos) {
        Window last = Objects.requireNonNull(window.get());
        long ageNanos = nowNanos - last.startNanos;
        if (ageNanos < WINDOW_NANOS) {
            return last;
        }
        window.compareAndSet(
                last,
                ageNanos < 2 * WINDOW_NANOS
                        ? new Window(last.startNanos + WINDOW_NANOS, new AtomicIntegerArray(BUCKETS), last.counts)
                        : emptyWindow(nowNanos));
        return Objects.requireNonNull(window.get());
    }

    /** See {@link io.elastickv.api.NodeStatistics#readLatency}. */
    public Optional<Duration> quantile(double quantile) {
        if (!(quantile >= 0 && quantile <= 1)) {
            throw new IllegalArgumentException("quantile = " + quantile + ": must be within 0-1");
        }
        Window current = windowAt(clock.getAsLong());
        long[] counts = new long[BUCKETS];
        Arrays.setAll(counts, i -> (long) current.counts.get(i) + current.earlier.get(i));
        long rank =
                Math.max(1, (long) Math.ceil(quantile * Arrays.stream(counts).sum()));
        for (int i = 0; i < BUCKETS; i++) {
            rank -= counts[i];
            if (rank <= 0) {
                float middle = Float.intBitsToFloat(((FIRST + i) << SHIFT) + (1 << (SHIFT - 1)));
                return Optional.of(Duration.ofNanos((long) middle));
            }
        }
        return Optional.empty();
    }
}
