package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.files.DirectoryLostException;
import io.elastickv.embedded.internal.files.FileErrors;
import java.io.IOException;
import java.nio.file.Path;

/** The disk refused: full, not permitted, broken. The message says what to do. */
public final class LogIoException extends LogException {

    private final Path file;

    LogIoException(Path file, String action, IOException cause) {
        super(message(file, action, cause), cause);
        this.file = file;
    }

    /** The file or directory concerned. */
    public Path file() {
        return file;
    }

    private static String message(Path file, String action, IOException cause) {
        return cause instanceof DirectoryLostException
                ? String.valueOf(cause.getMessage())
                : action + " " + file + " failed: " + cause + ". " + remedy(cause);
    }

    private static String remedy(IOException cause) {
        return FileErrors.advice(cause)
                .map(advice -> advice + ", then restart the node: nothing acknowledged is lost.")
                .orElse("Check the disk and the system's log, then restart the node: nothing acknowledged is lost"
                        + " unless the disk lost it.");
    }
}
