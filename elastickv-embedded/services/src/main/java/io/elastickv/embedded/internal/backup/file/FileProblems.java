package io.elastickv.embedded.internal.backup.file;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;

/** Converts I/O errors into messages that name the cause and, where possible, a remedy. */
public final class FileProblems {

    private FileProblems() {}

    /** Returns an exception that reports that the action {@code doing}, such as "reading", failed on {@code file}. */
    static UncheckedIOException of(String doing, Path file, IOException cause) {
        return new UncheckedIOException(doing + " " + file + " failed: " + describe(cause), cause);
    }

    /** Describes the cause and, where possible, a remedy. */
    public static String describe(IOException cause) {
        // Java does not expose errno, so the cause can only be recognized by the text from strerror.
        String text = String.valueOf(cause.getMessage());
        String lower = text.toLowerCase(Locale.ROOT);
        if (lower.contains("no space left") || lower.contains("quota exceeded")) {
            return "no space left on the device; free some space or choose another file system";
        }
        if (cause instanceof AccessDeniedException || lower.contains("permission denied")) {
            return "permission denied";
        }
        if (lower.contains("read-only file system")) {
            return "the file system is read-only";
        }
        if (cause instanceof NoSuchFileException) {
            return "there is no such file, or its directory is missing";
        }
        return cause.toString();
    }
}
