package io.elastickv.embedded.internal.node.base;

import java.nio.channels.ClosedByInterruptException;

/**
 * Clears the current thread's interrupt flag for work that must run to completion, and restores the flag on
 * {@link #close}. With the flag set, a file channel closes itself when it is used and waits end immediately. Some
 * libraries also clear the flag, which would lose the interrupt.
 */
public final class InterruptFlag implements AutoCloseable {

    private final boolean set = Thread.interrupted();

    private InterruptFlag() {}

    public static InterruptFlag aside() {
        return new InterruptFlag();
    }

    /** Returns whether {@code failure} was caused by an interrupt of the thread. */
    public static boolean isCauseOf(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ClosedByInterruptException || cause instanceof InterruptedException) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        if (set) {
            Thread.currentThread().interrupt();
        }
    }
}
