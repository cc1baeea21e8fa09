package io.elastickv.embedded.internal.raft.log;

import org.jspecify.annotations.Nullable;

/** A failure of the write-ahead log. Each subclass calls for a different response from the operator. */
public abstract sealed class LogException extends RuntimeException
        permits LogClosedException, LogCorruptException, LogFormatException, LogIoException, LogMisuseException {

    LogException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
