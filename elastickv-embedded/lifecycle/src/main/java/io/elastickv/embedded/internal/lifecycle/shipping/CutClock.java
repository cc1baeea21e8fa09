package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.node.base.SteadyClock;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the cuts their times. The clock follows the wall clock only between batches, and records each jump in the log,
 * so that an export can tell a jump from a pause in the writes. Used only by the shipping thread.
 */
final class CutClock {
    private static final long JUMP_MILLIS = 1_000;

    private final LongSupplier wallMillis;
    private final LongSupplier nanos;
    private SteadyClock clock;

    CutClock(LongSupplier wallMillis, LongSupplier nanos) {
        this.wallMillis = wallMillis;
        this.nanos = nanos;
        this.clock = new SteadyClock(wallMillis, nanos);
    }

    long millis() {
        return clock.getAsLong();
    }

    /** Adopts the wall clock's time. The writer is null if the log lacks recent writes, and cannot state a time. */
    void follow(@Nullable ShippedLogWriter writer) throws IOException {
        SteadyClock former = clock;
        clock = new SteadyClock(wallMillis, nanos);
        long before = former.getAsLong();
        long after = millis();
        if (writer != null && Math.abs(after - before) >= JUMP_MILLIS) {
            writer.commitClockJump(before, after);
        }
    }
}
