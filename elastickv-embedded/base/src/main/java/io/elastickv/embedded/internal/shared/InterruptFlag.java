package io.elastickv.embedded.internal.shared;

import java.nio.channels.ClosedByInterruptException;

/**
 * Clears the current thread's interrupt flag for work that must run to completion, and restores the flag on
 * {@link #close}. Leaving the flag set would cause three problems:
 *
 * <ul>
 *   <li>Using a file channel would close the channel.
 *   <li>Blocking calls would stop waiting immediately.
 *   <li>The interrupt could get lost, because some libraries clear the flag.
 * </ul>
 */
public final class InterruptFlag implements AutoCloseable {

    private final boolean set = Thread.interrupted();

    private InterruptFlag() {}

    public static InterruptFlag aside() {
        return new InterruptFlag();
    }

    /**
     * Returns the exception to throw when a node has failed to start. If an interrupt caused {@code failure}, the
     * result says so, because {@code failure} itself would look like a disk error. Otherwise the result is
     * {@code failure}.
     */
    public static IllegalStateException explainStartFailure(String node, IllegalStateException failure) {
        return Causes.of(failure).stream()
                        .anyMatch(e -> e instanceof ClosedByInterruptException || e instanceof InterruptedException)
                ? new IllegalStateException(
                        "node " + node + " did not start: the starting thread was interrupted", failure)
                : failure;
    }

    @Override
    public void close() {
        if (set) {
            Thread.currentThread().interrupt();
        }
    }
}
