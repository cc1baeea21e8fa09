package io.elastickv.embedded.internal.shared;

import java.nio.file.Path;

/** Thrown when a node cannot start because another node has locked its data directory. */
public final class DirectoryInUseException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public DirectoryInUseException(Path directory) {
        super("dataDirectory = " + directory
                + ": in use by another node; stop that one or give this node a directory of its own");
    }
}
