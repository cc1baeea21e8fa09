package io.elastickv.embedded.internal.lock;

import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/** Measures how long the calls of a node wait for locks and semaphores. Thread-safe. */
public final class LockWaits {

    private final LongSupplier nanoClock;
    private final Map<Acquisition, Long> startNanos = new ConcurrentHashMap<>();
    private volatile BiConsumer<Duration, Boolean> listener = (duration, acquired) -> {};

    LockWaits(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Sets the listener that receives the duration of each finished wait, and whether the permits were acquired. */
    public void reportTo(BiConsumer<Duration, Boolean> receiver) {
        listener = receiver;
    }

    /** Returns the number of waiting calls. */
    public int waiters() {
        return startNanos.size();
    }

    /** Returns how long the oldest waiting call has been waiting, or zero if no call is waiting. */
    public Duration longest() {
        long nowNanos = nanoClock.getAsLong();
        return Duration.ofNanos(startNanos.values().stream()
                .mapToLong(start -> nowNanos - start)
                .reduce(0, Math::max));
    }

    /** Measures an acquisition that has just started. */
    void measure(Acquisition acquisition) {
        startNanos.put(acquisition, nanoClock.getAsLong());
        Futures.consume(
                acquisition.result,
                granted -> ended(acquisition, granted.isPresent()),
                failure -> ended(acquisition, false));
    }

    private void ended(Acquisition acquisition, boolean acquired) {
        Long start = startNanos.remove(acquisition);
        if (start != null) {
            listener.accept(Duration.ofNanos(nanoClock.getAsLong() - start), acquired);
        }
    }
}
