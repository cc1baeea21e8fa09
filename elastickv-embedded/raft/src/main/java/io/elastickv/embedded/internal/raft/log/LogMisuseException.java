package io.elastickv.embedded.internal.raft.log;

/**
 * Indicates that a batch contained a record that a correct Raft core never produces. Examples are a gap in the log, a
 * decreasing term, a changed vote and an overwritten committed entry.
 *
 * <p>No part of the invalid batch was written. The log rejects all further writes, because a faulty Raft core must not
 * acknowledge any more entries.
 */
public final class LogMisuseException extends LogException {

    public LogMisuseException(String message) {
        super(message, null);
    }
}
