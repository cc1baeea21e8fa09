package io.elastickv.embedded.internal.servicestate;

/**
 * Decides whether the coordinator of a transaction has abandoned it. The state is local to a replica. Only
 * {@link #resolutionEnded} may be called outside the apply thread.
 */
public final class Liveness {
    /** The silence after which a transaction counts as abandoned. */
    private static final long SILENCE_MILLIS = 2_000;

    /**
     * The minimum time for which this replica must have observed the silence itself. Heartbeats do not arrive during an
     * election and are forgotten in a split, so a live coordinator needs the time to send another heartbeat.
     */
    private static final long OBSERVED_MILLIS = 1_000;

    private long heardMillis;
    private boolean observing;
    private long observingSinceNanos;
    private volatile boolean resolving;

    Liveness(long heardMillis) {
        this.heardMillis = heardMillis;
    }

    void heardAt(long logMillis) {
        heardMillis = Math.max(heardMillis, logMillis);
        observing = false;
    }

    /**
     * Returns whether the transaction is abandoned and is not being resolved already. The leader calls this method
     * periodically.
     *
     * @param nowMillis the leader's wall clock, which may be behind the log time
     * @param nowNanos the leader's monotonic clock
     */
    public boolean needsResolution(long nowMillis, long nowNanos) {
        if (!observing) {
            observing = true;
            observingSinceNanos = nowNanos;
        }
        long observedMillis = (nowNanos - observingSinceNanos) / 1_000_000;
        return !resolving
                && observedMillis >= OBSERVED_MILLIS
                && Math.max(observedMillis, nowMillis - heardMillis) >= SILENCE_MILLIS;
    }

    public void resolutionStarted() {
        resolving = true;
    }

    public void resolutionEnded() {
        resolving = false;
    }
}
