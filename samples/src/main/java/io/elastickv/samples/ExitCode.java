package io.elastickv.samples;

/** The exit codes of the sample programs. */
final class ExitCode {

    static final int OK = 0;
    /** The demo could not start, or one of its nodes failed. */
    static final int FAILED = 1;
    /** The client did not find the key. */
    static final int NOT_FOUND = 1;
    /** The command line or the request is invalid. */
    static final int USAGE = 2;
    /** The operation was not applied. */
    static final int NOT_APPLIED = 3;
    /** The operation may or may not have been applied. */
    static final int UNKNOWN = 4;
    /** An unexpected error occurred, which indicates a bug. */
    static final int INTERNAL = 70;

    private ExitCode() {}
}
