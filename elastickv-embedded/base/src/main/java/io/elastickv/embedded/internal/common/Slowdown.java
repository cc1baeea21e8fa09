package io.elastickv.embedded.internal.common;

import java.util.ArrayList;
import java.util.List;

/**
 * Measures how much more slowly than normal a node reacts, for example because the node has exhausted its processor
 * quota (ADR 0110). The failure detectors multiply their timeouts and intervals by the {@link #factor}. Thread-safe.
 *
 * <p>A single pause, such as a garbage collection, leaves the factor at 1. Only repeated delays raise the factor.
 */
public final class Slowdown {
    public static final int MAX_FACTOR = 10;

    /** The mean delay of an event loop up to which the normal timeouts are long enough. */
    private static final double TOLERATED_NANOS = 60e6;

    /** One delay counts as at most this time or {@link #MAX_RISE} times the mean, whichever is longer. */
    private static final double FIRST_DELAY_NANOS = 300e6;

    private static final double MAX_RISE = 3;
    private static final double MAX_WEIGHT = 0.15;
    private static final double RISING_NANOS = 2e9;
    private static final double FALLING_NANOS = 5e9;

    private final List<Meter> meters = new ArrayList<>();
    private volatile double factor = 1;
    private volatile double peerFactor = 1;

    /** Averages the delays of one thread. A shared average would count a pause of the process once for each thread. */
    public final class Meter {
        private double meanNanos;
        private long measuredNanos;
        private boolean measured;

        private Meter() {}

        /** Records that a timer has run at {@code nowNanos}, which is {@code delayNanos} later than planned. */
        public void record(long delayNanos, long nowNanos) {
            synchronized (Slowdown.this) {
                double elapsedNanos = measured ? (double) Math.max(0, nowNanos - measuredNanos) : 0;
                measured = true;
                measuredNanos = nowNanos;
                double counted = Math.min((double) delayNanos, Math.max(FIRST_DELAY_NANOS, MAX_RISE * meanNanos));
                double weight = counted > meanNanos
                        ? Math.min(MAX_WEIGHT, elapsedNanos / RISING_NANOS)
                        : Math.min(1, elapsedNanos / FALLING_NANOS);
                meanNanos = Math.min(MAX_FACTOR * TOLERATED_NANOS, meanNanos + weight * (counted - meanNanos));
                update(elapsedNanos / meters.size());
            }
        }
    }

    /** Adds a thread. The slowest thread determines the factor. */
    public synchronized Meter newMeter() {
        Meter meter = new Meter();
        meters.add(meter);
        return meter;
    }

    private synchronized void update(double elapsedNanos) {
        double highestNanos = TOLERATED_NANOS;
        for (Meter meter : meters) {
            highestNanos = Math.max(highestNanos, meter.meanNanos);
        }
        factor = highestNanos / TOLERATED_NANOS;
        peerFactor = Math.max(1, peerFactor * (1 - elapsedNanos / FALLING_NANOS));
    }

    /** Records the factor that another node has reported. */
    public synchronized void recordPeer(double reported) {
        peerFactor = Math.max(peerFactor, reported);
    }

    /** Returns a number from 1, for a healthy node, to {@link #MAX_FACTOR}. */
    public double factor() {
        return factor;
    }

    /** Returns about the highest factor that this node or another node has had in the last seconds. */
    public double highestFactor() {
        return Math.max(factor, peerFactor);
    }

    /** Multiplies a duration by the factor. */
    public long stretch(long duration) {
        return (long) (factor * (double) duration);
    }
}
