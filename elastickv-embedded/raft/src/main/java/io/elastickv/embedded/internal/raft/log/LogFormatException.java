package io.elastickv.embedded.internal.raft.log;

import java.nio.file.Path;

/** Indicates that the log has a format version, or contains a record, that this release cannot read. */
public final class LogFormatException extends LogException {

    private static final String NEWER = "Start the version that wrote it, or a newer one.";

    public LogFormatException(Path file, String what) {
        this(file, what, NEWER);
    }

    private LogFormatException(Path file, String what, String remedy) {
        super(file + ": " + what + ". " + remedy, null);
    }

    /** Returns the exception for a segment with an unsupported version or flags. */
    public static LogFormatException version(Path file, int version, int flags) {
        String what = "the segment has format version " + version + " (flags " + flags
                + "), but this release reads version " + LogFormat.VERSION;
        return new LogFormatException(
                file,
                what,
                version < LogFormat.VERSION
                        ? "The segment's format is older than that of release 0.0.1. Keep a copy of the"
                                + " directory, then replace this node with an empty node."
                        : NEWER);
    }
}
