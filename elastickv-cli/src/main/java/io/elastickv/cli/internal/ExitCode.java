package io.elastickv.cli.internal;

/** The exit codes of the sample programs. */
public final class ExitCode {

    public static final int OK = 0;
    /** The demo could not start, or one of its nodes failed. */
    public static final int FAILED = 1;
    /** The client did not find the key. */
    public static final int NOT_FOUND = 1;
    /** The command line or the request is invalid. */
    public static final int USAGE = 2;
    /** The operation was not applied. */
    public static final int NOT_APPLIED = 3;
    /** The operation may or may not have been applied. */
    public static final int UNKNOWN = 4;
    /** An unexpected error occurred, which indicates a bug. */
    public static final int INTERNAL = 70;

    private ExitCode() {}
}
