package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CommandResult.BatchDone;
import io.elastickv.embedded.internal.command.CommandResult.Written;

/**
 * Computes the sizes of results that carry values. What is forgotten depends on it, so it is a function of the result
 * alone, and never changes: the figures of the heap are those of a 64-bit JVM with compressed references, rounded up.
 */
final class ResultSizes {

    /** The result of a write, with the entry's place in its batch. */
    private static final int WRITTEN_BYTES = 40;

    /** A value with its version and expiry, and the head of its array. */
    private static final int VALUE_BYTES = 56;

    /** Its places in the order of all such results. */
    private static final int ORDER_BYTES = 144;

    private ResultSizes() {}

    /** As {@link SessionLimits#FIRST} count; 0 for a result that carries none. */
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

    /** What a result that carries values takes on the heap. */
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
