package io.elastickv.embedded.internal.codec;

/**
 * Bytes that are no record of a version known here. In a shard's log this is fatal for the replica: the log is
 * checksummed, so the bytes are those that were proposed, and skipping them while another version of the library
 * applies them would let replicas diverge.
 */
public final class MalformedMessageException extends IllegalArgumentException {

    /** Says what is wrong, without the data itself. */
    public MalformedMessageException(String message) {
        super(message);
    }

    MalformedMessageException(String message, Throwable cause) {
        super(message, cause);
    }
}
