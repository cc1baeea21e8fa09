package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.TimeUnit;

/**
 * How long the writer thread lets more batches come before it takes those that wait, so that one sync serves them all.
 * Like PostgreSQL's commit_delay this is for load only, when there are more to come; and it is given up for a while
 * where none came, as when a single client waits for all that it has sent. Of the writer thread.
 */
final class CommitDelay {

    /** A frame of so many records says that there is load. */
    private static final long MIN_RECORDS = 8;

    /** Where a sync takes longer than that, enough batches gather while it lasts. */
    private static final long MAX_NANOS = TimeUnit.MICROSECONDS.toNanos(600);

    /** Linux wakes a thread up to 50 us late: a shorter delay would not be one. */
    private static final long MIN_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /** At most so many frames are taken without a delay before it is tried again. */
    private static final int MAX_SKIPPED = 64;

    /** So many frames are taken without a delay after one that was in vain; doubles each time. */
    private int skipped;

    private int toSkip;

    /**
     * How long to wait before the next frame; 0 if not at all.
     *
     * @param lastRecords how many records the last frame had
     * @param lastNanos how long it took to be written and synced, which is what a frame less would save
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

    /** The delay is over; {@code more} says whether batches came meanwhile. */
    void ended(boolean more) {
        skipped = more ? 0 : Math.min(MAX_SKIPPED, Math.max(1, 2 * skipped));
        toSkip = skipped;
    }
}
