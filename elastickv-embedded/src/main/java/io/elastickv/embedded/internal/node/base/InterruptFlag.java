package io.elastickv.embedded.internal.node.base;

import java.nio.channels.ClosedByInterruptException;

/**
 * Puts the interrupt flag of the current thread aside for what has to be done as a whole: a file closes itself when a
 * thread with the flag uses it, waits end at once, and libraries clear it. It is set again at the end.
 */
public final class InterruptFlag implements AutoCloseable {

    private final boolean set = Thread.interrupted();

    private InterruptFlag() {}

    public static InterruptFlag aside() {
        return new InterruptFlag();
    }

    /** Whether {@code failure} happened only because the thread was interrupted meanwhile. */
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
