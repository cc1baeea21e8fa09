package io.elastickv.embedded.internal.storage.checkpoint;

import java.io.IOException;

/**
 * Signals that a checkpoint file is missing or corrupt. The checkpoint cannot be used, but the replica may be able to
 * recover from another checkpoint or from another replica's snapshot.
 */
public final class CheckpointDamagedException extends IOException {

    private static final long serialVersionUID = 1L;

    private final String file;
    private final long offset;

    CheckpointDamagedException(String file, long offset, String problem) {
        super("checkpoint file " + file + ", offset " + offset + ": " + problem);
        this.file = file;
        this.offset = offset;
    }

    /** Returns the path of the damaged file. */
    public String file() {
        return file;
    }

    /** Returns the byte offset in the file at which the damage was detected. */
    public long offset() {
        return offset;
    }
}
