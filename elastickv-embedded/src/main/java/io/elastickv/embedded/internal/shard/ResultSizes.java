package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CommandResult.BatchDone;
import io.elastickv.embedded.internal.command.CommandResult.Written;

/**
 * Computes the sizes of command results that contain stored values, such as the previous value of a key. A shard
 * retains results to answer retries, and these sizes determine which results it discards. All replicas must discard the
 * same results, so a size must depend only on the result and must never change between releases. The heap sizes are
 * those of a 64-bit JVM with compressed references, rounded up.
 */
final class ResultSizes {

    /** The size of a write's result, including its element in the batch's result list. */
    private static final int WRITTEN_BYTES = 40;

    /** The size of a value's version and expiry time, plus the array header. */
    private static final int VALUE_BYTES = 56;

    /** The size of the result's bookkeeping in {@link ValueResults}. */
    private static final int ORDER_BYTES = 144;

    private ResultSizes() {}

    /** Returns the size as counted under {@link SessionLimits#FIRST}, or 0 if the result carries no values. */
    static int ofValues(CommandResult result) {
        if (result instanceof Written written) {
            return ofValues(written);
        }
        if (result instanceof BatchDone batch) {
            int sum = 0;
            for (Written written : batch.results()) {
                sum += 16 + ofValues(written);
            }
            return sum;
        }
        return 0;
    }

    private static int ofValues(Written written) {
        return written.previous() == null ? 0 : 32 + written.previous().value().length;
    }

    /** Returns the heap size of a result that carries values. */
    static int onHeap(CommandResult result) {
        int sum = ORDER_BYTES;
        if (result instanceof Written written) {
            sum += onHeap(written);
        } else if (result instanceof BatchDone batch) {
            for (Written written : batch.results()) {
                sum += onHeap(written);
            }
        }
        return sum;
    }

    private static int onHeap(Written written) {
        return written.previous() == null
                ? WRITTEN_BYTES
                : WRITTEN_BYTES + VALUE_BYTES + written.previous().value().length;
    }
}
