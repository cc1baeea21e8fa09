package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.TimeUnit;

/**
 * Decides how long the log's writer thread waits for more batches of records before it writes and syncs. Waiting lets
 * one sync cover more batches. Like PostgreSQL's {@code commit_delay}, the delay applies only under load, when more
 * batches are likely to arrive.
 *
 * <p>Sometimes the writer thread waits for more batches and none arrives, for example because the only client is
 * waiting for its responses. After such a useless wait, the next few log writes start without waiting.
 *
 * <p>Only the writer thread uses this class.
 */
final class CommitDelay {

    /** The log is considered to be under load if its previous write contained at least this number of records. */
    private static final long MIN_RECORDS = 8;

    /** The maximum delay. If a sync takes longer than this, enough batches accumulate during the sync itself. */
    private static final long MAX_NANOS = TimeUnit.MICROSECONDS.toNanos(600);

    /** The minimum delay. Linux wakes a thread up to 50 microseconds late, so a shorter delay cannot be honored. */
    private static final long MIN_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /**
     * The maximum number of consecutive log writes that skip the delay before a write. The writer thread normally
     * delays a write briefly, so that one sync covers more batches of records. If no batch arrives during a delay, the
     * delay was useless, and the next few writes start immediately.
     */
    private static final int MAX_SKIPPED = 64;

    /**
     * The number of log writes that skip the wait for more batches, after a wait in which no batch arrived. With each
     * such useless wait in a row, the number grows: 1, 2, 4 and so on. A wait in which a batch arrives resets the
     * number to 0.
     */
    private int skipped;

    private int toSkip;

    /**
     * Returns the nanoseconds to wait before the next frame (the batches that share one sync) is written, or 0 for no
     * delay.
     *
     * @param lastRecords the number of records in the previous frame
     * @param lastNanos the duration of the previous write and sync. Combining two writes into one would save this much
     *     time.
     */
    long nanos(long lastRecords, long lastNanos) {
        if (lastRecords < MIN_RECORDS || lastNanos < MIN_NANOS) {
            return 0;
        }
        if (toSkip > 0) {
            toSkip--;
            return 0;
        }
        return Math.min(lastNanos, MAX_NANOS);
    }

    /** Records the outcome of a delay. {@code more} is true if batches arrived during the delay. */
    void ended(boolean more) {
        skipped = more ? 0 : Math.min(MAX_SKIPPED, Math.max(1, 2 * skipped));
        toSkip = skipped;
    }
}
