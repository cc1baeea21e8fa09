package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;

/**
 * The outcome of a function call.
 *
 * @param value the function's result, or the error message in UTF-8 if the call was rejected
 * @param recorded whether the outcome was stored with the commit, so that no other copy of the call can take effect
 */
public record CallResult(Status status, Bytes value, boolean recorded) {

    /** The ways in which a call can end. The order of the constants is part of the stored format. */
    public enum Status {
        RETURNED,
        /** The function threw an exception, or exceeded a limit. */
        REJECTED,
        /** An earlier copy of the call has ended, but its result is no longer stored. */
        FORGOTTEN
    }
}
