package io.elastickv.embedded.internal.files;

import java.io.IOException;
import java.nio.channels.Pipe;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.Locale;
import java.util.Optional;

/**
 * Recognizes file errors that come from the environment rather than from damaged data. Java does not expose
 * {@code errno}, so the operating system's error text is the main evidence.
 */
public final class FileErrors {

    /** The advice for a process that has run out of file descriptors. */
    public static final String DESCRIPTOR_ADVICE =
            "The process has no free file descriptors. Raise its limit (ulimit -n), or close files and sockets";

    private FileErrors() {}

    /** Returns whether {@code error} or one of its causes reports that no file descriptor was available. */
    public static boolean isDescriptorShortage(Throwable error) {
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            if (cause instanceof IOException
                    && (mentions(cause, "too many open files") || mentions(cause, "no file descriptors available"))) {
                return true;
            }
            // The operating system may report a shortage of file descriptors in another language than English, which
            // the check above would miss. So if the error is a plain FileSystemException, find out directly by trying
            // to open a file descriptor.
            if (cause.getClass() == FileSystemException.class && !canOpenDescriptors()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns advice for an error that the operator can fix without touching the data: a shortage of descriptors, a
     * full disk or a missing permission. The advice has no final period. The result is empty for any other error.
     */
    public static Optional<String> advice(Throwable error) {
        if (isDescriptorShortage(error)) {
            return Optional.of(DESCRIPTOR_ADVICE);
        }
        if (error instanceof IOException) {
            if (isSpaceShortage(error)) {
                return Optional.of("Free space on this file system");
            }
            if (error instanceof AccessDeniedException
                    || mentions(error, "permission denied")
                    || mentions(error, "read-only file system")) {
                return Optional.of("Give the process read and write permission to the directory");
            }
        }
        return error.getCause() == null ? Optional.empty() : advice(error.getCause());
    }

    /** Returns whether {@code error} reports a full disk or an exhausted quota. */
    static boolean isSpaceShortage(Throwable error) {
        return mentions(error, "no space left") || mentions(error, "quota exceeded");
    }

    private static boolean mentions(Throwable error, String text) {
        // Search only the reason of a FileSystemException. The full message includes the path, which could contain any
        // text.
        String reason =
                error instanceof FileSystemException e && e.getReason() != null ? e.getReason() : error.getMessage();
        return reason != null && reason.toLowerCase(Locale.ROOT).contains(text);
    }

    private static boolean canOpenDescriptors() {
        try {
            Pipe pipe = Pipe.open();
            pipe.sink().close();
            pipe.source().close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
