package io.elastickv.samples;

import org.jspecify.annotations.Nullable;

/** Thrown when a program cannot start or continue. The message is a single line that tells the user what to do. */
final class StartException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    StartException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
