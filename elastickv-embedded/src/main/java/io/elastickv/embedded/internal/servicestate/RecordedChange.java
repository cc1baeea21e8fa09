package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ChangePosition;
import io.elastickv.embedded.internal.command.KeyChange;

/**
 * A change in the history of a watch.
 *
 * @param millis the log time at which the change was made
 * @param bytes the amount that the change counts toward the size limit of the history
 */
record RecordedChange(KeyChange change, long millis, int bytes) {
    /**
     * The overhead that is added to each change's encoded size when the size of a history is calculated. The value is
     * an upper bound for the change's objects and index entries. It determines when changes are dropped, so changing
     * the value changes how the log is applied.
     */
    static final int OVERHEAD_BYTES = 256;

    RecordedChange(KeyChange change, long millis) {
        this(change, millis, OVERHEAD_BYTES + ByteWriter.sizeOf(change));
    }

    ChangePosition position() {
        return change.position();
    }
}
