package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the outcome of a request is unknown. The request was sent, and then the timeout expired, the connection
 * was lost, or the shard's leader was lost.
 *
 * <p>The operation may have taken effect, may take effect shortly, or may never take effect. The operation never takes
 * effect more than once. To find out the outcome, read the affected keys.
 */
public final class OutcomeUnknownException extends ElastickvException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception without a cause.
     *
     * @param message the detail message
     */
    public OutcomeUnknownException(String message) {
        super(message, null);
    }

    /**
     * Creates an exception with a cause.
     *
     * @param message the detail message
     * @param cause the cause, or null if there is none
     */
    public OutcomeUnknownException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
