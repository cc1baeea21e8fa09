package io.elastickv.embedded.internal.lifecycle.disposable;

import java.io.IOException;

/** The meeting place belongs to a cluster whose version this node does not support. Retrying cannot help. */
final class NewerClusterException extends IOException {
    private static final long serialVersionUID = 1L;

    NewerClusterException(String release) {
        super("the data in the meeting place needs release " + release
                + " or later. Use an image with that release, and without a lower maxClusterVersion");
    }
}
