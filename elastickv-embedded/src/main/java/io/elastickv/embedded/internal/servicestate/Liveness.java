package io.elastickv.embedded.internal.servicestate;

/**
 * Decides whether the coordinator of a transaction has abandoned the transaction. The state is local to a replica. Only
 * {@link #resolutionEnded} may be called outside the apply thread.
 */
public final class Liveness {
    /**
     * The minimum time for which this replica must have observed the silence as the leader. Heartbeats do not arrive
     * during an election and are forgotten in a split, so a live coordinator needs time to send another heartbeat.
     */
    private static final long MIN_OBSERVED_MILLIS = 1_000;

    /** The most that the time between two checks counts for. A leader that was paused has not observed anything. */
    private static final long MAX_STEP_MILLIS = 300;

    private final long silenceMillis;
    private long heardMillis;
    private boolean observing;
    private long observedMillis;
    private long checkedNanos;
    private volatile boolean resolving;

    private Liveness(long silenceMillis, long heardMillis) {
        this.silenceMillis = silenceMillis;
        this.heardMillis = heardMillis;
    }

    /** Tracks a transaction that has intents, which is abandoned after two seconds of silence. */
    static Liveness ofIntents(long preparedMillis) {
        return new Liveness(2_000, preparedMillis);
    }

    /**
     * Tracks a committed transaction. The shorter limit lets the primary slot's leader finish the intents before the
     * leaders of the other shards begin the same work.
     */
    static Liveness ofCommit(long committedMillis) {
        return new Liveness(1_000, committedMillis);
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
        observedMillis =
                observing ? observedMillis + Math.min(MAX_STEP_MILLIS, (nowNanos - checkedNanos) / 1_000_000) : 0;
        observing = true;
        checkedNanos = nowNanos;
        return !resolving
                && observedMillis >= MIN_OBSERVED_MILLIS
                && Math.max(observedMillis, nowMillis - heardMillis) >= silenceMillis;
    }

    public void resolutionStarted() {
        resolving = true;
    }

    public void resolutionEnded() {
        resolving = false;
    }
}
