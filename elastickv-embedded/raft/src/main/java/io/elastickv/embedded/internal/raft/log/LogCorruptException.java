package io.elastickv.embedded.internal.raft.log;

import java.nio.file.Path;

/**
 * Indicates that data which was acknowledged as durable is corrupt or missing. This exception is never thrown for the
 * incomplete last write that a crash leaves behind.
 */
public final class LogCorruptException extends LogException {

    private final Path file;
    private final long offset;
    private final String remedy;

    public LogCorruptException(Path file, long offset, String what, String remedy) {
        super(file + " at offset " + offset + ": " + what + ". " + remedy, null);
        this.file = file;
        this.offset = offset;
        this.remedy = remedy;
    }

    /** Returns the corrupt file. */
    public Path file() {
        return file;
    }

    /** Returns the offset at which the corruption was detected, in bytes from the start of the file. */
    public long offset() {
        return offset;
    }

    /** Returns the instructions for the operator. */
    public String remedy() {
        return remedy;
    }
}
