package io.elastickv.api;

/**
 * Thrown when an operation cannot be executed as requested. The operation had no effect, and repeating the same request
 * does not help. {@link #reason()} identifies the problem.
 */
public sealed class InvalidRequestException extends NotAppliedException permits FenceLostException {

    private static final long serialVersionUID = 1L;

    /** The reasons why a request can be invalid. */
    public enum Reason {
        /** A key, a value or another argument is invalid or exceeds its limits. */
        INVALID_ARGUMENT,
        /** The keys of an atomic operation are in different slots. */
        CROSS_SLOT,
        /** The value to increment is not a decimal 64-bit integer. */
        NOT_AN_INTEGER,
        /** The result of an increment does not fit in a signed 64-bit integer. */
        INTEGER_OVERFLOW,
        /** The backup file is corrupt, or the file is not a backup. */
        DAMAGED,
        /** The import requires an empty cluster, but the cluster already contains keys. */
        NOT_EMPTY,
        /** This version of the library does not support the request. */
        UNSUPPORTED
    }

    /** The reason why the request is invalid. */
    private final Reason reason;

    /**
     * Creates an exception.
     *
     * @param reason the reason why the request is invalid
     * @param message the detail message
     */
    public InvalidRequestException(Reason reason, String message) {
        super(message, null);
        this.reason = reason;
    }

    /**
     * Returns the reason why the request is invalid.
     *
     * @return the reason
     */
    public Reason reason() {
        return reason;
    }
}
