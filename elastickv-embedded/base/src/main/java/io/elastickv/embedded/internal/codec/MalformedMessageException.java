package io.elastickv.embedded.internal.codec;

/**
 * Thrown when bytes are not a valid record of any version that this library can read.
 *
 * <p>If the malformed bytes come from a shard's log, the replica must stop instead of skipping the log entry. The log
 * has checksums, so the entry was not corrupted on disk. A replica with another version of the library may be able to
 * apply the entry. If this replica skipped the entry, the replicas would diverge.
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
