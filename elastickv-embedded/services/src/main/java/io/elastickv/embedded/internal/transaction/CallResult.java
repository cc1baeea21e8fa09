package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;

/**
 * The outcome of a function call.
 *
 * @param value the function's result, or the error message in UTF-8 if the call was rejected
 * @param recorded whether the outcome was stored as part of the commit, so that a retry of the call cannot take effect
 *     a second time
 */
public record CallResult(Status status, Bytes value, boolean recorded) {

    /** The maximum size of a result that is stored so that a retry of the call can return the result. */
    public static final int MAX_STORED_BYTES = 16 << 10;

    /**
     * The maximum total size of the function results in one storage entry. Results are stored so that a retried call
     * can return its original result. A group of calls, called a channel (see {@link CallId}), stores all its results
     * in the same entry.
     */
    public static final int MAX_STORED_BYTES_PER_CHANNEL = 64 << 10;

    /** The ways in which a call can end. The order of the constants is part of the stored format. */
    public enum Status {
        RETURNED,
        /** The function threw an exception, or exceeded a limit. */
        REJECTED,
        /** The call is a retry. An earlier attempt has ended, but the result of that attempt is no longer stored. */
        FORGOTTEN
    }
}
