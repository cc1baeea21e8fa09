package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the cluster could not serve an operation. The operation had no effect. Retry later or through another
 * node. The possible causes are:
 *
 * <ul>
 *   <li>The shard's leader could not be reached within the timeout.
 *   <li>A majority of the shard's replicas could not be reached within the timeout.
 *   <li>The local node is closed or has failed.
 * </ul>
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
