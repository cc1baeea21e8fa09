package io.elastickv.embedded.internal.raft.log;

/**
 * Indicates that a batch contained a record that a correct Raft core never produces, such as a gap in the log, a
 * decreasing term, a changed vote or an overwritten committed entry. No part of the batch was written. The log rejects
 * all further writes, because a faulty core must not acknowledge any more entries.
 */
public final class LogMisuseException extends LogException {

    LogMisuseException(String message) {
        super(message, null);
    }
}
