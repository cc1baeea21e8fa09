package io.elastickv.embedded.internal.node.shipping;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.node.shipping.stored.Retention;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The wall clock by which past states expire. It follows a jump forward only after ten minutes, so that a clock that is
 * briefly ahead deletes no state. Thread-safe.
 */
final class RetentionClock {
    private static final long JUMP_MILLIS = 5_000;
    private static final long DOUBT_MILLIS = 600_000;

    private final LongSupplier wallMillis;
    private final LongSupplier nanos;

    @GuardedBy("this")
    private long trustedMillis;

    @GuardedBy("this")
    private long trustedNanos;

    private final long startNanos;

    /** The time that the log suggests for this node's start, or null until the node has opened a log. */
    @GuardedBy("this")
    private @Nullable Long loggedStartMillis;

    RetentionClock(LongSupplier wallMillis, LongSupplier nanos) {
        this.wallMillis = wallMillis;
        this.nanos = nanos;
        this.trustedMillis = wallMillis.getAsLong();
        this.startNanos = nanos.getAsLong();
        this.trustedNanos = startNanos;
    }

    /** Notes the time at which the log ends. Only the first call counts, because this node's clock writes the rest. */
    synchronized void onLogOpened(long endMillis) {
        if (loggedStartMillis == null) {
            loggedStartMillis = endMillis - uptimeMillis();
        }
    }

    /**
     * Lengthens the retention by the time that seems to have passed since the log's end. The clock may be ahead after a
     * boot, and a node cannot tell that from a long pause in its first ten minutes.
     */
    synchronized Retention withDoubt(Retention retention) {
        long uptime = uptimeMillis();
        if (loggedStartMillis == null || uptime >= DOUBT_MILLIS || retention.millis() == 0) {
            return retention;
        }
        long doubted = Math.max(0, millis() - uptime - loggedStartMillis);
        return new Retention(
                retention.intervalMillis(),
                retention.states(),
                Math.max(retention.millis(), retention.millis() + doubted),
                retention.isChosen());
    }

    private long uptimeMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - startNanos);
    }

    synchronized long millis() {
        long now = nanos.getAsLong();
        long wall = wallMillis.getAsLong();
        long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(now - trustedNanos);
        if (wall - trustedMillis > elapsedMillis + JUMP_MILLIS && elapsedMillis < DOUBT_MILLIS) {
            return trustedMillis + elapsedMillis;
        }
        trustedMillis = wall;
        trustedNanos = now;
        return wall;
    }
}
