package io.elastickv.embedded.internal.backup;

/** Thrown if an export cannot continue. The data exported so far must be discarded. */
final class ExportFailedException extends Exception {

    private static final long serialVersionUID = 1L;

    ExportFailedException(String message) {
        super(message);
    }
}
