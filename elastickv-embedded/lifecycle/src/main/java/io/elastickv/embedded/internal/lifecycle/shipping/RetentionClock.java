package io.elastickv.embedded.internal.lifecycle.shipping;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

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

    RetentionClock(LongSupplier wallMillis, LongSupplier nanos) {
        this.wallMillis = wallMillis;
        this.nanos = nanos;
        this.trustedMillis = wallMillis.getAsLong();
        this.trustedNanos = nanos.getAsLong();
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
