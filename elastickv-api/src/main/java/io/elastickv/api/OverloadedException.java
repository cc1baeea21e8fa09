package io.elastickv.api;

import java.time.Duration;

/**
 * Thrown when an operation is rejected for lack of capacity. The operation had no effect. Retry after
 * {@link #retryAfter()}. The possible causes are:
 *
 * <ul>
 *   <li>The local node or the shard's leader has too much pending work.
 *   <li>A single key receives too many operations.
 *   <li>A node has reached its memory limit.
 * </ul>
 */
public final class OverloadedException extends NotAppliedException {

    private static final long serialVersionUID = 1L;

    /** The suggested delay before a retry, in milliseconds. */
    private final long retryAfterMillis;

    /**
     * Creates an exception.
     *
     * @param message the detail message
     * @param retryAfter the suggested delay before a retry
     */
    public OverloadedException(String message, Duration retryAfter) {
        super(message, null);
        this.retryAfterMillis = retryAfter.toMillis();
    }

    /**
     * Returns how long the caller should wait before retrying.
     *
     * @return the suggested delay
     */
    public Duration retryAfter() {
        return Duration.ofMillis(retryAfterMillis);
    }
}
