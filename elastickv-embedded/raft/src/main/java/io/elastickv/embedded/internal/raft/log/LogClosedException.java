package io.elastickv.embedded.internal.raft.log;

/** Indicates that the log was closed before it could process a batch or a read. */
public final class LogClosedException extends LogException {

    public LogClosedException(String message) {
        super(message, null);
    }
}
