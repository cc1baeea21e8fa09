package io.elastickv.embedded.internal.storage.checkpoint;

/** Signals that checkpoint data is invalid or has an unsupported format version. */
public final class MalformedCheckpointException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final long offset;
    private final boolean isNewer;

    /** Creates an exception for a problem at the given byte offset. The message must not contain the data itself. */
    public MalformedCheckpointException(long offset, String message) {
        this(offset, message, false);
    }

    MalformedCheckpointException(long offset, String message, boolean isNewer) {
        super(message);
        this.offset = offset;
        this.isNewer = isNewer;
    }

    /**
     * Returns whether the data is intact but was written by a newer release, in a format that this release cannot read.
     */
    public boolean isNewer() {
        return isNewer;
    }

    /** Returns the byte offset at which the problem was detected. */
    public long offset() {
        return offset;
    }
}
