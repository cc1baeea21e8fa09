package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.placement.plan.model.Operation;

/**
 * A placement operation that has finished.
 *
 * @param id the operation's id
 * @param operation the change that was requested
 * @param reason the reason for the operation as text for operators, including the relevant measurements
 * @param by the initiator, as in {@link CatalogOperation}
 * @param startedMillis the start time, in milliseconds since 1970
 * @param outcome the result of the operation
 * @param why the reason for the outcome, or details of a successful operation; may be empty
 * @param endedMillis the end time, in milliseconds since 1970
 */
public record PastOperation(
        long id,
        Operation operation,
        String reason,
        String by,
        long startedMillis,
        Outcome outcome,
        String why,
        long endedMillis) {

    PastOperation endedAt(long millis) {
        return new PastOperation(id, operation, reason, by, startedMillis, outcome, why, millis);
    }

    /** The result of an operation. */
    public enum Outcome {
        /** The operation completed successfully. */
        DONE(1),
        /** The operation was rolled back and had no lasting effect. */
        UNDONE(2),
        /**
         * The operation stopped halfway: completing it failed, and so did rolling it back fully. Some of its changes
         * remain. The planner, which decides on new operations, deals with those changes later.
         */
        FAILED(3);

        private final int code;

        Outcome(int code) {
            this.code = code;
        }

        int code() {
            return code;
        }

        static Outcome ofCode(int code) {
            for (Outcome outcome : values()) {
                if (outcome.code == code) {
                    return outcome;
                }
            }
            throw new IllegalArgumentException("unknown operation outcome code " + code);
        }
    }
}
