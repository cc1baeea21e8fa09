package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.KeyChange;

/**
 * A change in the history of a watch.
 *
 * @param millis the log time at which the change was made
 * @param bytes the amount that the change counts toward the size limit of the history
 */
record RecordedChange(KeyChange change, long millis, int bytes) {
    /**
     * The number of bytes that each recorded change counts toward a watch history's size limit, in addition to its
     * encoded size. The number is an upper bound for the objects and index entries of one change.
     *
     * <p>Every replica must use the same value for this constant. A history drops changes when it exceeds its size
     * limit, so replicas with different values would end up with different histories after applying the same log.
     */
    static final int OVERHEAD_BYTES = 256;

    RecordedChange(KeyChange change, long millis) {
        this(change, millis, OVERHEAD_BYTES + ByteWriter.sizeOf(change));
    }

    ChangePosition position() {
        return change.position();
    }
}
