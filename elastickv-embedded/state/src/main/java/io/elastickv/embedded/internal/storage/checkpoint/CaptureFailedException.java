package io.elastickv.embedded.internal.storage.checkpoint;

import java.io.IOException;

/**
 * Signals that the capture (the copy-on-write view) from which a checkpoint was being written has failed. The failure
 * does not indicate a disk problem, and the caller can try again later with a new capture.
 */
public final class CaptureFailedException extends IOException {

    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message explains why the capture failed. */
    public CaptureFailedException(String message) {
        super(message);
    }
}
