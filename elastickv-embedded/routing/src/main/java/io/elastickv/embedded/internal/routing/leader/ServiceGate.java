package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node's shards may accept writes and linearizable reads from clients. The gate is always open on
 * a node that is not disposable (ADR 0081). Replication and changes of the placement do not pass the gate. Thread-safe.
 */
public final class ServiceGate {

    private volatile BooleanSupplier condition = () -> true;
    private volatile boolean closed;
    private volatile @Nullable Runnable startupWait;
    private volatile Supplier<Optional<String>> obstacle = Optional::empty;
    private volatile Supplier<Optional<String>> diskProblem = Optional::empty;

    /** Keeps the gate open only while the condition holds. The condition is evaluated for each request. */
    public void openWhile(BooleanSupplier mayServe) {
        condition = mayServe;
    }

    /** Makes {@link #awaitStartup} wait while the condition holds, or never again if the condition is null. */
    public void delayCallsWith(@Nullable Runnable wait) {
        startupWait = wait;
    }

    /** Blocks while the node is making progress towards its first request. An interrupt ends the wait and stays set. */
    public void awaitStartup() {
        Runnable wait = startupWait;
        if (wait != null) {
            wait.run();
        }
    }

    /** Returns whether a disposable node has yet to finish its start. */
    public boolean isStarting() {
        return startupWait != null;
    }

    /** Closes the gate. */
    public void close() {
        closed = true;
        condition = () -> false;
    }

    /** Returns the cause to report for a request that this gate has refused. */
    WaitCause waitCause() {
        return closed ? WaitCause.LEADER : WaitCause.MEETING_PLACE;
    }

    public boolean isOpen() {
        return condition.getAsBoolean();
    }

    /** Sets the source of {@link #obstacle}. */
    public void explainWith(Supplier<Optional<String>> source) {
        obstacle = source;
    }

    /** Sets the source of {@link #diskProblem}. */
    public void watchDisk(Supplier<Optional<String>> source) {
        diskProblem = source;
    }

    /** Describes why this node's own disk completes no writes. The result is empty while the disk works. */
    public Optional<String> diskProblem() {
        return diskProblem.get();
    }

    public Optional<String> obstacle() {
        return diskProblem().or(obstacle);
    }
}
