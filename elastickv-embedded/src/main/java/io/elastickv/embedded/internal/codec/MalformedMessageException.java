package io.elastickv.embedded.internal.codec;

/**
 * Thrown when bytes are not a valid record of any version that this library can read.
 *
 * <p>If the bytes come from a shard's log, the replica must stop instead of skipping the entry. The log is checksummed,
 * so the entry is not corrupt but is exactly as it was proposed. Another version of the library may be able to apply
 * the entry, and skipping it here would make the replicas diverge.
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
