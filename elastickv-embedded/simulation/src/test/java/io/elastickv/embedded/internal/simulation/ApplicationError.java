package io.elastickv.embedded.internal.simulation;

/** A failure that a workload's codec, handler or subscriber throws on purpose. The library must survive it. */
final class ApplicationError extends Error {
    private static final long serialVersionUID = 1;

    ApplicationError() {
        super("the application has failed on purpose", null, false, false);
    }
}
