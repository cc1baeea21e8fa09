package io.elastickv.api;

/**
 * Thrown when a stored key or value cannot be decoded. The message names the map, the key and the expected type. The
 * exception has no cause, because a parser's exception could quote the value.
 */
public final class CodecException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception.
     *
     * @param message the detail message
     */
    public CodecException(String message) {
        super(message);
    }
}
