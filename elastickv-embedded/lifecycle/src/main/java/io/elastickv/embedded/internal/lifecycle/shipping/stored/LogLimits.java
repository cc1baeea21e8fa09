package io.elastickv.embedded.internal.lifecycle.shipping.stored;

/**
 * The sizes at which the writer of the shipped log changes its method. The simulation uses small values.
 *
 * @param tailRecords the number of tail records
 * @param tailBytes the largest batch that goes into a tail record
 * @param segmentBytes the size at which a batch continues in another segment
 * @param streamBytes the least size with which a stream counts, because each stream costs a restore one request
 * @param logBytes the size below which the log never counts as having outgrown its base
 */
public record LogLimits(int tailRecords, int tailBytes, int segmentBytes, int streamBytes, long logBytes) {
    public static final LogLimits DEFAULT =
            new LogLimits(ShippedLog.TAIL_RECORDS, 16 << 10, 1 << 20, 64 << 10, 32L << 20);

    /** Returns the limits for batches that nobody waits for. A writer's first use of a tail record costs requests. */
    LogLimits forDeferred() {
        return new LogLimits(Math.max(1, tailRecords / 4), 8 * tailBytes, segmentBytes, streamBytes, logBytes);
    }
}
