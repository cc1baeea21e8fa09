package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.files.DirectoryLostException;
import io.elastickv.embedded.internal.files.FileErrors;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Indicates an I/O error, such as a full disk, a missing permission or a hardware fault. The message includes the
 * remedy.
 */
public final class LogIoException extends LogException {

    public LogIoException(Path file, String action, IOException cause) {
        super(message(file, action, cause), cause);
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
