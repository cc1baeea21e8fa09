package io.elastickv.embedded.internal.servicestate;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether the coordinator of a transaction has abandoned the transaction (ADR 0031). The state is local to a
 * replica. Only {@link #probeEnded} and {@link #workEnded} may be called outside the apply thread.
 *
 * <p>In an overloaded shard, heartbeats can be delayed in the log for seconds, so a live coordinator may look dead.
 * Before aborting a transaction, the leader therefore appends an empty log entry, called a probe. Once the probe has
 * been applied, all earlier heartbeats have been applied too.
 *
 * <p>The slower the shard's log is, the longer the leader waits before it aborts a transaction whose coordinator has
 * gone silent. The coordinator's signs of life (heartbeats) are log entries, so a slow log delays them. The leader
 * measures the log's speed by timing an empty entry of its own.
 *
 * <p>If a transaction has kept other requests waiting for too long, the transaction is aborted even though its
 * heartbeats still arrive. This can happen when the commit is waiting for an unavailable shard.
 */
public final class Liveness {
    /**
     * The leader's next step for a transaction: wait, append an empty log entry ({@code PROBE}), or try to end the
     * transaction ({@code RESOLVE}). When a {@code PROBE} or {@code RESOLVE} step has ended, the leader must report
     * that to {@code Liveness}.
     */
    public enum Action {
        WAIT,
        PROBE,
        RESOLVE
    }

    /**
     * The minimum time that this replica waits for a heartbeat from a transaction's coordinator before it treats the
     * transaction as abandoned. Only time spent as the leader counts. Heartbeats do not arrive during an election, and
     * a shard split discards the record of earlier heartbeats. After either event, a live coordinator needs time to
     * send another heartbeat.
     */
    private static final long MIN_OBSERVED_MILLIS = 1_000;

    /**
     * The leader measures how long a transaction has had no heartbeat by adding up the gaps between its checks. Each
     * gap counts as at most this many milliseconds. A longer gap means that the leader itself was paused, and could not
     * have received heartbeats.
     */
    private static final long MAX_STEP_MILLIS = 300;

    /**
     * How long a transaction's coordinator may be silent before the shard's leader takes the first step toward aborting
     * the transaction. The coordinator's heartbeats are log entries, so one may just be waiting to be applied. The
     * leader therefore appends an empty entry, which is applied only after all earlier heartbeats. If no heartbeat has
     * appeared by then, the leader can abort at its next periodic check, after about two seconds of silence in total.
     */
    private static final long PROBE_AFTER_MILLIS = 1_750;

    /**
     * The extra time that a silent coordinator gets before the leader aborts its transaction, as a multiple of the
     * log's latency. The leader measures the latency by appending an empty log entry. For example, if that entry is
     * applied after 100 ms, the coordinator has 400 ms more to show that it is alive.
     */
    private static final int PROBE_DURATIONS = 4;

    /**
     * How long a transaction may block other requests before it is aborted, even if its coordinator is still alive. The
     * abort takes time too. The value is chosen so that the blocked requests wait for less than two seconds in total,
     * including the abort.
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
    public static Liveness ofIntents(long preparedMillis) {
        return new Liveness(false, preparedMillis);
    }

    /**
     * Creates the tracker for a committed transaction, in the shard that recorded the commit.
     *
     * <p>If the coordinator of a committed transaction stops sending heartbeats, this shard's leader finishes the
     * transaction in the coordinator's place. Finishing is harmless even if the coordinator is still alive, because the
     * outcome is already fixed. The leader therefore skips the usual check of whether the heartbeats are merely
     * delayed.
     *
     * <p>When a transaction's heartbeats stop, the shard that recorded the commit reacts first. The transaction's other
     * shards react later, because they first check whether the heartbeats are merely delayed.
     */
    public static Liveness ofCommit(long committedMillis) {
        return new Liveness(true, committedMillis);
    }

    /**
     * Records that the transaction has prepared another slot. A transaction that makes progress gets more time before
     * it is aborted, even if the transaction blocks other requests.
     */
    public void preparedAt(long logMillis) {
        blockingMillis = 0;
        heardAt(logMillis);
    }

    public void heardAt(long logMillis) {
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
    public boolean isStuck() {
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
     * Reports that a step which {@link #check} requested is no longer running, so that a later {@code check} can
     * request the step again if necessary. Call this method after every {@link Action#RESOLVE} step, whether or not the
     * step ended the transaction. Also call it after an {@link Action#PROBE} step that failed.
     */
    public void workEnded() {
        working = false;
    }
}
