package io.elastickv.api;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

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

    /** The kinds of capacity that can be missing. */
    public enum Reason {
        /** The write would add data to a node whose memory or disk is full. */
        NODE_FULL,
        /** The write is larger than the free space on a node's disk allows. */
        WRITE_TOO_LARGE,
        /** The write would add state to a cache, but a node keeps its remaining room for other data. */
        CACHE_FULL,
        /** Another limit has been reached, such as the amount of pending work. */
        OTHER
    }

    /** The missing capacity, or null if an earlier release has serialized the exception. */
    private final @Nullable Reason reason;

    /** The suggested delay before a retry, in milliseconds. */
    private final long retryAfterMillis;

    /**
     * Creates an exception with the reason {@link Reason#OTHER}.
     *
     * @param message the detail message
     * @param retryAfter the suggested delay before a retry
     */
    public OverloadedException(String message, Duration retryAfter) {
        this(Reason.OTHER, message, retryAfter);
    }

    /**
     * Creates an exception.
     *
     * @param reason the missing capacity
     * @param message the detail message
     * @param retryAfter the suggested delay before a retry
     */
    public OverloadedException(Reason reason, String message, Duration retryAfter) {
        super(message, null);
        this.reason = reason;
        this.retryAfterMillis = retryAfter.toMillis();
    }

    /**
     * Returns the kind of capacity that is missing.
     *
     * @return the reason
     */
    public Reason reason() {
        return reason == null ? Reason.OTHER : reason;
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
