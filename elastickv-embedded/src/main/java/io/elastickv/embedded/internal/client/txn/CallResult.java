package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;

/**
 * The outcome of a function call.
 *
 * @param value the function's result, or the error message in UTF-8 if the call was rejected
 * @param recorded whether the outcome was stored with the commit, so that no other copy of the call can take effect
 */
public record CallResult(Status status, Bytes value, boolean recorded) {

    /** The size of the largest value that is stored for a repeated call. */
    public static final int MAX_STORED_BYTES = 16 << 10;

    /** The total size of the values that are stored for the calls of one channel. */
    public static final int MAX_STORED_BYTES_PER_CHANNEL = 64 << 10;

    /** The ways in which a call can end. The order of the constants is part of the stored format. */
    public enum Status {
        RETURNED,
        /** The function threw an exception, or exceeded a limit. */
        REJECTED,
        /** An earlier copy of the call has ended, but its result is no longer stored. */
        FORGOTTEN
    }
}
