package io.elastickv.embedded.internal.lifecycle.disposable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a node serve only shortly after a poll of the record. A node that was paused while the cluster continued without
 * it thus learns of that before it serves again. Thread-safe.
 *
 * <p>A healthy cluster must keep serving while the meeting place is down. A poll therefore also counts if it has failed
 * for a while, provided that the node itself was running all that time.
 *
 * <p>The monotonic clock of a suspended machine may stand still, so a poll also expires by the wall clock.
 */
final class Fence {

    /** A reading of both clocks. */
    record Moment(long nanos, long wallMillis) {}

    private final LongSupplier nanos;
    private final LongSupplier wallMillis;
    /** The start of the last successful poll. */
    private volatile @Nullable Moment polled;
    /** The last tick at which a failing poll has counted. */
    private volatile @Nullable Moment excused;

    @GuardedBy("this")
    private @Nullable Moment failing;

    @GuardedBy("this")
    private Moment ticked;

    Fence(LongSupplier nanos, LongSupplier wallMillis) {
        this.nanos = nanos;
        this.wallMillis = wallMillis;
        this.ticked = now();
    }

    private Moment now() {
        return new Moment(nanos.getAsLong(), wallMillis.getAsLong());
    }

    /** Returns whether less than the given time has passed since a moment, by both clocks. */
    boolean isWithin(@Nullable Moment since, long limitNanos) {
        return since != null
                && nanos.getAsLong() - since.nanos < limitNanos
                && wallMillis.getAsLong() - since.wallMillis < limitNanos / 1_000_000;
    }

    boolean isOpen() {
        return isWithin(polled, RecoveryTimes.FENCE_NANOS) || isWithin(excused, RecoveryTimes.OFFLINE_FENCE_NANOS);
    }

    /** Returns whether the node may serve even if a successor could take over without an operator. */
    boolean isStrictlyOpen() {
        return isWithin(polled, RecoveryTimes.STRICT_FENCE_NANOS);
    }

    /** Records that a poll begins, and returns the time to pass to {@link #polled}. */
    synchronized Moment polling() {
        Moment now = now();
        failing = failing == null ? now : failing;
        return now;
    }

    /** Records that a poll has found that this node may serve, and that the node has answered any roll call. */
    synchronized void polled(Moment began) {
        // A poll that succeeds too late to count is treated as a failed poll.
        failing = isWithin(began, RecoveryTimes.FAILING_POLL_NANOS) ? null : failing;
        polled = began;
    }

    /**
     * Must be called several times per second, on a thread that never waits for the meeting place.
     *
     * @param mayServeWithoutRecord returns whether the node may serve although it cannot read the record
     */
    synchronized void tick(BooleanSupplier mayServeWithoutRecord) {
        Moment now = now();
        if (failing != null && !isWithin(ticked, RecoveryTimes.PROCESS_PAUSE_NANOS)) {
            failing = now;
        }
        ticked = now;
        if (failing != null
                && now.nanos - failing.nanos >= RecoveryTimes.FAILING_POLL_NANOS
                && mayServeWithoutRecord.getAsBoolean()) {
            excused = now;
        }
    }
}
