package io.elastickv.embedded.history;

import org.jspecify.annotations.Nullable;

/**
 * One operation of one client on one register. A register holds a string, or null if the key does not exist.
 *
 * @param process the client; a process performs one operation at a time
 * @param kind the type of the operation
 * @param key the register
 * @param expected for a compare-and-set, the value that the register had to hold
 * @param value for a read, the value returned; for a write or compare-and-set, the value to write
 * @param answer for a completed compare-and-set, whether the value was written. For a completed delete, whether the key
 *     existed; null if the client did not receive that information.
 * @param outcome how the operation ended
 * @param invokedNanos when the client started the operation
 * @param returnedNanos when the client learned the outcome or stopped waiting; {@link Long#MIN_VALUE} if neither
 *     happened
 */
public record Operation(
        int process,
        Kind kind,
        String key,
        @Nullable String expected,
        @Nullable String value,
        @Nullable Boolean answer,
        Outcome outcome,
        long invokedNanos,
        long returnedNanos) {

    /** The type of an operation. */
    public enum Kind {
        READ,
        WRITE,
        CAS,
        DELETE
    }

    /** How an operation ended. */
    public enum Outcome {
        /** The operation returned its result. */
        OK,
        /** The operation had no effect and never will. Corresponds to Jepsen's {@code :fail}. */
        NOT_APPLIED,
        /**
         * The operation may take effect once, at any time after its invocation, or never. Corresponds to Jepsen's
         * {@code :info}.
         */
        UNKNOWN
    }

    /** Creates a read that returned {@code seen}. */
    public static Operation read(int process, String key, @Nullable String seen, long from, long to) {
        return new Operation(process, Kind.READ, key, null, seen, null, Outcome.OK, from, to);
    }

    /** Creates a successful write. */
    public static Operation write(int process, String key, String value, long from, long to) {
        return new Operation(process, Kind.WRITE, key, null, value, null, Outcome.OK, from, to);
    }

    /** Creates a completed compare-and-set. */
    public static Operation cas(
            int process, String key, @Nullable String expected, String value, boolean wrote, long from, long to) {
        return new Operation(process, Kind.CAS, key, expected, value, wrote, Outcome.OK, from, to);
    }

    /** Creates a completed delete. {@code existed} is null if the client did not learn whether the key existed. */
    public static Operation delete(int process, String key, @Nullable Boolean existed, long from, long to) {
        return new Operation(process, Kind.DELETE, key, null, null, existed, Outcome.OK, from, to);
    }

    /** Returns a copy of this operation with an unknown outcome. */
    public Operation unknown() {
        return with(Outcome.UNKNOWN);
    }

    /** Returns a copy of this operation that was rejected. */
    public Operation notApplied() {
        return with(Outcome.NOT_APPLIED);
    }

    private Operation with(Outcome changed) {
        Boolean told = changed == Outcome.OK ? answer : null;
        return new Operation(process, kind, key, expected, value, told, changed, invokedNanos, returnedNanos);
    }

    boolean isOk() {
        return outcome == Outcome.OK;
    }

    boolean isUnknown() {
        return outcome == Outcome.UNKNOWN;
    }

    /** Returns a one-line description, with times in microseconds since {@code originNanos}. */
    public String describe(long originNanos) {
        String what = switch (kind) {
            case READ -> "read -> " + (value == null ? "absent" : value);
            case WRITE -> "write " + value;
            case CAS ->
                "cas " + (expected == null ? "absent" : expected) + " -> " + value
                        + (answer == null ? "" : answer ? ": done" : ": refused");
            case DELETE -> "delete" + (answer == null ? "" : answer ? ": existed" : ": did not exist");
        };
        String end = isUnknown() ? "      ?" : String.format("%7d", (returnedNanos - originNanos) / 1000);
        return String.format("[%7d .. %s] process %-4d %s", (invokedNanos - originNanos) / 1000, end, process, what)
                + (isUnknown() ? " (outcome unknown)" : "");
    }
}
