package io.elastickv.embedded.internal.servicestate;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether the coordinator of a transaction has abandoned the transaction (ADR 0043). The state is local to a
 * replica. Only {@link #probeEnded} and {@link #workEnded} may be called outside the apply thread.
 *
 * <p>In an overloaded shard, heartbeats can be delayed in the log for seconds, so a live coordinator may look dead.
 * Before aborting a transaction, the leader therefore appends an empty log entry, called a probe. Once the probe has
 * been applied, all earlier heartbeats have been applied too.
 *
 * <p>The leader also measures how long the empty log entry took. The slower the log is, the longer the leader keeps
 * waiting for a further heartbeat.
 *
 * <p>If a transaction has kept other requests waiting for too long, the transaction is aborted even though its
 * heartbeats still arrive. This can happen when the commit is waiting for an unavailable shard.
 */
public final class Liveness {
    /**
     * The next step that the leader should take for a transaction. If the step is a probe of the log or an attempt to
     * end the transaction, the leader must report when that step has ended.
     */
    public enum Action {
        WAIT,
        PROBE,
        RESOLVE
    }

    /**
     * The minimum time for which this replica must have been the leader and received no heartbeat, before a transaction
     * counts as abandoned. Heartbeats do not arrive during an election and are forgotten in a split. After either
     * event, a live coordinator needs time to send another heartbeat.
     */
    private static final long MIN_OBSERVED_MILLIS = 1_000;

    /**
     * The maximum amount that the time between two checks adds to the measured time without a heartbeat. A longer gap
     * between checks means that the leader itself was paused, and could not have received heartbeats.
     */
    private static final long MAX_STEP_MILLIS = 300;

    /**
     * The time without a heartbeat after which the leader suspects that the coordinator is gone. Heartbeats may merely
     * be delayed in the log, so the leader first appends an empty entry and waits until it is applied. The leader can
     * then abort the transaction at its next check, about two seconds after the last heartbeat.
     */
    private static final long PROBE_AFTER_MILLIS = 1_750;

    /**
     * Sets how long the leader waits for a delayed heartbeat, as a multiple of the log's latency. The latency is
     * measured with an empty log entry (a probe). For example, if the probe took 100 ms, the leader waits another 400
     * ms.
     */
    private static final int PROBE_DURATIONS = 4;

    /**
     * How long a transaction with a live coordinator may block other requests before it is aborted. The value is chosen
     * so that the blocked requests wait for less than two seconds in total.
     */
    private static final long MAX_BLOCKING_MILLIS = 950;

    /**
     * If a transaction still exists this long after the leader began to commit or abort it, the transaction counts as
     * stuck.
     */
    private static final long STUCK_AFTER_MILLIS = 450;

    private static final long NO_PROBE = -1;

    private final boolean committed;
    private long heardMillis;
    private boolean observing;
    private long observedMillis;
    private long checkedNanos;
    private boolean blocking;
    private long blockingMillis;
    private boolean resolving;
    private long resolvingMillis;
    private boolean probeStarted;
    private long probeStartNanos;
    private volatile long probeNanos = NO_PROBE;
    private volatile boolean working;

    private Liveness(boolean committed, long heardMillis) {
        this.committed = committed;
        this.heardMillis = heardMillis;
    }

    /**
     * Creates the tracker for a prepared transaction. The transaction counts as abandoned after about two seconds
     * without a heartbeat.
     */
    static Liveness ofIntents(long preparedMillis) {
        return new Liveness(false, preparedMillis);
    }

    /**
     * Creates the tracker for a committed transaction, in the shard that recorded the commit.
     *
     * <p>If heartbeats stop, this shard's leader finishes the transaction without first checking whether the heartbeats
     * are merely delayed. That is harmless, because the transaction has already committed. The leaders of the
     * transaction's other shards do make that check, so this leader acts before them.
     */
    static Liveness ofCommit(long committedMillis) {
        return new Liveness(true, committedMillis);
    }

    /**
     * Records that the transaction has prepared another slot. A transaction that makes progress gets more time before
     * it is aborted, even if the transaction blocks other requests.
     */
    void preparedAt(long logMillis) {
        blockingMillis = 0;
        heardAt(logMillis);
    }

    void heardAt(long logMillis) {
        if (blockingMillis >= MAX_BLOCKING_MILLIS) {
            return;
        }
        heardMillis = Math.max(heardMillis, logMillis);
        observing = false;
        probeStarted = false;
    }

    /**
     * Returns the next step. The leader calls this method periodically.
     *
     * @param nowMillis the leader's wall clock, which may be behind the log time
     * @param nowNanos the leader's monotonic clock
     * @param blocksOthers whether a request is waiting for the transaction
     * @param mayStart whether the leader can start more work; if not, the result is {@link Action#WAIT}
     */
    public Action check(long nowMillis, long nowNanos, boolean blocksOthers, boolean mayStart) {
        long stepMillis = Math.min(MAX_STEP_MILLIS, TimeUnit.NANOSECONDS.toMillis(nowNanos - checkedNanos));
        observedMillis = observing ? observedMillis + stepMillis : 0;
        observing = true;
        checkedNanos = nowNanos;
        blockingMillis += blocking && blocksOthers ? stepMillis : 0;
        blocking = blocksOthers;
        resolvingMillis += resolving ? stepMillis : 0;
        if (working || !mayStart) {
            return Action.WAIT;
        }
        if (blockingMillis < MAX_BLOCKING_MILLIS && !isSilent(nowMillis)) {
            return Action.WAIT;
        }
        Action action = committed ? Action.RESOLVE : probeOrResolve(nowNanos);
        working = action != Action.WAIT;
        resolving |= action == Action.RESOLVE;
        return action;
    }

    private boolean isSilent(long nowMillis) {
        return observedMillis >= MIN_OBSERVED_MILLIS
                && (committed || Math.max(observedMillis, nowMillis - heardMillis) >= PROBE_AFTER_MILLIS);
    }

    /**
     * Returns whether the leader has tried and failed to commit or abort the transaction. The shard that records the
     * transaction's outcome may be down.
     */
    boolean isStuck() {
        return resolvingMillis >= STUCK_AFTER_MILLIS;
    }

    private Action probeOrResolve(long nowNanos) {
        if (!probeStarted || probeNanos == NO_PROBE) {
            probeStarted = true;
            probeStartNanos = nowNanos;
            probeNanos = NO_PROBE;
            return Action.PROBE;
        }
        return nowNanos - probeStartNanos >= (1 + PROBE_DURATIONS) * probeNanos ? Action.RESOLVE : Action.WAIT;
    }

    /** Records that the probe has been applied, and how long that took. */
    public void probeEnded(long durationNanos) {
        probeNanos = durationNanos;
        working = false;
    }

    /**
     * Records that the leader's attempt to commit or abort the transaction has ended, or that its empty log entry
     * (probe) has failed. If the work is unfinished, a later {@link #check} starts it again.
     */
    public void workEnded() {
        working = false;
    }
}
