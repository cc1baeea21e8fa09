package io.elastickv.embedded.internal.replicas.checkpoint;

/**
 * Detects that a replica's data has shrunk, which leaves the replica's checkpoints and log larger than necessary. The
 * detector compares the current size of the data with the largest size since disk space was last freed. The detector
 * looks only at sizes, so it notices deletions by any kind of command. Not thread-safe.
 */
final class ShrinkDetector {

    private static final long INITIAL_DELAY_NANOS = 5_000_000_000L;

    /** The longest time to wait for a deletion that is still in progress. */
    private static final long LONGEST_WAIT_NANOS = 2 * ReclaimDelay.LONGEST_NANOS;

    /**
     * Disk space is freed only if the deleted data is more than 1/4 of the remaining data. For example, data that once
     * had 100 MB must have shrunk to less than 80 MB.
     */
    private static final int REMAINING_DIVISOR = 4;

    /**
     * Defines when a mass deletion is over, so that its disk space can be freed. The detector waits for a period
     * without a significant drop in the data's size. A drop is significant if it exceeds 1/64 of the peak size, and
     * each such drop restarts the wait.
     */
    private static final int PROGRESS_DIVISOR = 64;

    private final long minimumBytes;
    private final ReclaimDelay delay = new ReclaimDelay(INITIAL_DELAY_NANOS);
    private long peakBytes;
    private boolean shrunk;
    private long shrunkSinceNanos;
    private long stableBytes;
    private long stableSinceNanos;

    /**
     * Creates a detector.
     *
     * @param minimumBytes the amount of deleted data that is never worth a checkpoint
     */
    ShrinkDetector(long minimumBytes) {
        this.minimumBytes = minimumBytes;
    }

    /** Records that the replica has had this size at some time, as a checkpoint on disk shows. */
    void hadSize(long bytes) {
        peakBytes = Math.max(peakBytes, bytes);
    }

    /** Records the replica's current size, and returns whether its space should be reclaimed now. */
    boolean observe(long nowNanos, long liveBytes) {
        hadSize(liveBytes);
        if (peakBytes - liveBytes <= Math.max(minimumBytes, liveBytes / REMAINING_DIVISOR)) {
            shrunk = false;
            return false;
        }
        if (!shrunk || stableBytes - liveBytes > peakBytes / PROGRESS_DIVISOR) {
            stableBytes = liveBytes;
            stableSinceNanos = nowNanos;
        }
        if (!shrunk) {
            shrunk = true;
            shrunkSinceNanos = nowNanos;
        }
        if (nowNanos - stableSinceNanos < delay.nanos(nowNanos) && nowNanos - shrunkSinceNanos < LONGEST_WAIT_NANOS) {
            return false;
        }
        delay.reclaimed(nowNanos);
        peakBytes = liveBytes;
        shrunk = false;
        return true;
    }
}
