package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the shard's leader or a majority of its replicas could not be reached within the timeout, or when the
 * local node is closed or has failed. The operation had no effect. Retry later or through another node.
 */
public final class UnavailableException extends NotAppliedException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception without a cause.
     *
     * @param message the detail message
     */
    public UnavailableException(String message) {
        super(message, null);
    }

    /**
     * Creates an exception with a cause.
     *
     * @param message the detail message
     * @param cause the cause, or null if there is none
     */
    public UnavailableException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
