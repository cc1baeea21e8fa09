package io.elastickv.embedded.internal.files;

import java.io.IOException;

/**
 * The directory belongs to somebody else now, or cannot be defended against others; the message says why and what to
 * do.
 */
public final class DirectoryLostException extends IOException {

    private static final long serialVersionUID = 1;

    DirectoryLostException(String message) {
        super(message);
    }
}
