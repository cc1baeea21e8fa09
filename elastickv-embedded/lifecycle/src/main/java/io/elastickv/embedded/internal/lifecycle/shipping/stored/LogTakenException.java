package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import java.io.IOException;

/** A record of the shipped log is not as its writer expects, normally because another node has become the writer. */
public final class LogTakenException extends IOException {
    private static final long serialVersionUID = 1L;

    public LogTakenException() {
        super("another node has taken over the log, or the meeting place has gone back");
    }
}
