package io.elastickv.embedded.internal.watch;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.query.SlotAnswer.Changes;

/**
 * Decides how long a watch waits between two polls of one shard. A poll costs as much as several writes, so a busy
 * watch lets changes accumulate. A quiet watch and a watch that has to catch up poll again at once. Not thread-safe.
 */
final class PollPace {

    /**
     * A watch counts as busy when it receives this many changes within {@link #WINDOW_NANOS}. A busy watch pauses
     * before its next poll.
     *
     * <p>The first change of each poll response does not count toward the threshold for a busy watch. Suppose that an
     * application writes one key, waits for the event, and repeats. Each response then has only one change, so the
     * watch never counts as busy and never pauses.
     */
    private static final int BUSY_SURPLUS = 7;

    private static final long WINDOW_NANOS = 10_000_000L;

    /** A busy watch pauses for this time per change, up to {@link #MAX_PAUSE_NANOS}. */
    private static final long PAUSE_PER_CHANGE_NANOS = 1_000_000L;

    private static final long MAX_PAUSE_NANOS = 25_000_000L;

    /**
     * The response size from which a watch assumes that the shard has more changes waiting, and polls again without a
     * pause. A shard normally cuts off a response at twice this size. Each change counts with its encoded size plus a
     * fixed overhead, as it does in the shard's history of changes.
     */
    private static final long CATCH_UP_BYTES = 128 << 10;

    private long windowStartNanos;
    private int surplus;
    private boolean catchingUp;

    /** Returns whether the last response was so large that the shard probably has further changes. */
    boolean isCatchingUp() {
        return catchingUp;
    }

    /** Returns the time to wait before the next poll, in nanoseconds. */
    long pauseAfter(Changes response, long nowNanos) {
        catchingUp = false;
        int changes = 0;
        long bytes = 0;
        for (Changes.Part part : response.parts()) {
            for (KeyChange change : part.changes()) {
                changes++;
                bytes += StateProgress.ENTRY_OVERHEAD_BYTES + ByteWriter.sizeOf(change);
                if (bytes >= CATCH_UP_BYTES) {
                    catchingUp = true;
                    return 0;
                }
            }
        }
        if (surplus == 0 || nowNanos - windowStartNanos > WINDOW_NANOS) {
            windowStartNanos = nowNanos;
            surplus = 0;
        }
        surplus += Math.max(0, changes - 1);
        if (surplus < BUSY_SURPLUS) {
            return 0;
        }
        long pauseNanos = Math.min(MAX_PAUSE_NANOS, (surplus + 1) * PAUSE_PER_CHANGE_NANOS);
        surplus = 0;
        return pauseNanos;
    }
}
