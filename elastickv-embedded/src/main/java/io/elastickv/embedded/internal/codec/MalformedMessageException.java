package io.elastickv.embedded.internal.codec;

/**
 * Thrown when bytes are not a valid record of any version that this library can read. If the bytes come from a shard's
 * log, the error is fatal for the replica. The log is checksummed, so the bytes are exactly those that were proposed.
 * If this replica skipped an entry that another version of the library applies, the replicas would diverge.
 */
public final class MalformedMessageException extends IllegalArgumentException {

    /** Creates an exception. The message must describe the problem without quoting the data. */
    public MalformedMessageException(String message) {
        super(message);
    }

    MalformedMessageException(String message, Throwable cause) {
        super(message, cause);
    }
}
