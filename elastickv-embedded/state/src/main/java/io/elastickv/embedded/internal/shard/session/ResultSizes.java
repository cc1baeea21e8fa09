package io.elastickv.embedded.internal.shard.session;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CommandResult.BatchDone;
import io.elastickv.embedded.internal.command.CommandResult.Written;

/**
 * Computes the sizes of command results that contain stored values, such as the previous value of a key.
 *
 * <p>A shard retains results to answer retries, and uses their sizes to decide when to discard results. All replicas
 * must discard the same results, so a size must depend only on the result and must never change between releases.
 *
 * <p>Sizes on the heap are calculated for a 64-bit JVM with compressed references, and are rounded up.
 */
final class ResultSizes {

    /**
     * The heap size of the result of one write, including the list element that holds it if the write is part of a
     * batch.
     */
    private static final int WRITTEN_BYTES = 40;

    /** The size of a value's version and expiry time, plus the array header. */
    private static final int VALUE_BYTES = 56;

    /** The size of the result's bookkeeping in {@link ValueResults}. */
    private static final int ORDER_BYTES = 144;

    private ResultSizes() {}

    /**
     * Returns the size in bytes of the values in {@code result}, such as a key's previous value. The size includes a
     * small overhead for each value and for each step of a batch. Any other result without values has the size 0.
     *
     * <p>This size is how release 0.0.1 counted values toward {@link SessionLimits#maxPayloadBytes} (see
     * {@link SessionLimits#FIRST}). A shard still counts them that way if its sessions have no heap limit.
     */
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
