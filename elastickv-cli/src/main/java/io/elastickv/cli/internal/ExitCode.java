package io.elastickv.cli.internal;

/** The exit codes of the tool and the demo. */
public final class ExitCode {

    public static final int OK = 0;
    /** The demo could not start, or one of its nodes failed. */
    public static final int FAILED = 1;
    /** The client did not find the key, or the lock had no holder. */
    public static final int NOT_FOUND = 1;

    /** A verification has found damage. */
    public static final int DAMAGED = 1;
    /** {@code status --check} has found that the cluster is not healthy. */
    public static final int UNHEALTHY = 1;
    /** The command line or the request is invalid. */
    public static final int USAGE = 2;
    /** The operation was not applied. */
    public static final int NOT_APPLIED = 3;
    /** The operation may or may not have been applied. */
    public static final int UNKNOWN = 4;
    /** An unexpected error occurred, which indicates a bug. */
    public static final int INTERNAL = 70;

    private ExitCode() {}

    /** Returns the prefix of the tool's error messages for the given exit code. */
    public static String label(int code) {
        return switch (code) {
            case NOT_FOUND -> "not found";
            case USAGE -> "invalid";
            case NOT_APPLIED -> "not applied";
            case UNKNOWN -> "unknown whether applied";
            default -> "defect";
        };
    }
}
