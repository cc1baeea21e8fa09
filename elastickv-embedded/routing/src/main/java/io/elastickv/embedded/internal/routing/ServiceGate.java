package io.elastickv.embedded.internal.routing;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node's shards may accept writes and linearizable reads from clients. The gate is always open on
 * a node that is not disposable (ADR 0081). Replication and changes of the placement do not pass the gate. Thread-safe.
 */
public final class ServiceGate {

    private static final long POLL_NANOS = 20_000_000L;

    private volatile BooleanSupplier condition = () -> true;
    private volatile @Nullable BooleanSupplier starting;

    /** Keeps the gate open only while the condition holds. The condition is evaluated for each request. */
    public void openWhile(BooleanSupplier mayServe) {
        condition = mayServe;
    }

    /** Makes {@link #awaitStartup} wait while the condition holds, or never again if the condition is null. */
    public void delayCallsWhile(@Nullable BooleanSupplier isStarting) {
        starting = isStarting;
    }

    /** Blocks while the node is making progress towards its first request. An interrupt ends the wait and stays set. */
    public void awaitStartup() {
        for (BooleanSupplier delays = starting;
                delays != null && !Thread.currentThread().isInterrupted() && delays.getAsBoolean();
                delays = starting) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** Closes the gate. */
    public void close() {
        condition = () -> false;
    }

    public boolean isOpen() {
        return condition.getAsBoolean();
    }
}
