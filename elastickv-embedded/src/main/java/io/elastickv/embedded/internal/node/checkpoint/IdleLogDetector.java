package io.elastickv.embedded.internal.node.checkpoint;

/**
 * Detects that the node's log is hardly being written and is too large compared with the data that the replicas
 * currently hold. A busy log may stay large, because its files are reused soon. Shrinking it would also require
 * frequent checkpoints, which would slow down the writes. This class is not thread-safe.
 */
final class IdleLogDetector {

    private static final long INITIAL_PERIOD_NANOS = 10_000_000_000L;

    /** The log counts as idle if less than its size divided by this number was written during one period. */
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
