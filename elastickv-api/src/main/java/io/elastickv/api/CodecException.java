package io.elastickv.api;

/**
 * A stored key or value cannot be read. The message names map, key and type; there is no cause, as a parser's may quote
 * the value.
 */
public final class CodecException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** With a message. */
    public CodecException(String message) {
        super(message);
    }
}
