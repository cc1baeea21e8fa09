package io.elastickv.embedded.internal.replicas.checkpoint;

/**
 * Detects that the node's log should shrink. That is the case if the log receives hardly any writes, and is also too
 * large compared with the replicas' current data. Not thread-safe.
 *
 * <p>A busy log may stay large, because its files are reused soon. Shrinking a busy log would also require frequent
 * checkpoints, which would slow down the writes.
 */
final class IdleLogDetector {

    private static final long INITIAL_PERIOD_NANOS = 10_000_000_000L;

    /** The log counts as idle if the writes of one observation period amount to less than 1/32 of the log's size. */
    private static final int IDLE_DIVISOR = 32;

    private final ReclaimDelay period = new ReclaimDelay(INITIAL_PERIOD_NANOS);
    private long periodStartNanos;
    private long writtenAtPeriodStart;

    IdleLogDetector(long nowNanos) {
        periodStartNanos = nowNanos;
    }

    /**
     * Records the state of the log, and returns whether the log should be shrunk now.
     *
     * @param writtenBytes the total number of bytes that have been written to the log
     * @param diskBytes the size of the log's files
     * @param justifiedBytes the size up to which the log is left alone
     */
    boolean observe(long nowNanos, long writtenBytes, long diskBytes, long justifiedBytes) {
        if (nowNanos - periodStartNanos < period.nanos(nowNanos)) {
            return false;
        }
        boolean idle = writtenBytes - writtenAtPeriodStart < diskBytes / IDLE_DIVISOR;
        periodStartNanos = nowNanos;
        writtenAtPeriodStart = writtenBytes;
        if (!idle || diskBytes <= justifiedBytes) {
            return false;
        }
        period.reclaimed(nowNanos);
        return true;
    }
}
