package io.elastickv.embedded.internal.files;

import java.io.IOException;

/**
 * Thrown if another process has taken over the data directory, or if the directory's lock has become ineffective. The
 * message gives the cause and the remedy.
 */
public final class DirectoryLostException extends IOException {

    private static final long serialVersionUID = 1;

    DirectoryLostException(String message) {
        super(message);
    }
}
