package io.elastickv.redis.internal.resp;

/**
 * Thrown when a client violates the Redis protocol. The adapter sends the message, which uses Redis's wording, and
 * closes the connection.
 */
public final class ProtocolException extends Exception {

    private static final long serialVersionUID = 1L;

    ProtocolException(String message) {
        super(message, null, false, false);
    }
}
