package io.elastickv.embedded.internal.raft.log;

import java.nio.file.Path;

/**
 * Indicates that data which was acknowledged as durable is corrupt or missing. This exception is never thrown for the
 * incomplete last write that a crash leaves behind.
 */
public final class LogCorruptException extends LogException {

    static final String REMEDY =
            "The affected data was acknowledged, so the node must not continue with this log. Keep a copy"
                    + " of the directory, check the disk, then replace this node with an empty node.";

    public LogCorruptException(Path file, long offset, String what) {
        super(file + " at offset " + offset + ": " + what + ". " + REMEDY, null);
    }
}
