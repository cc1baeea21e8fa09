package io.elastickv.embedded.internal.node;

import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.common.Environment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the state of a node and lets callers wait until the node is ready. Thread-safe.
 *
 * <p>A node has one of four states:
 *
 * <ul>
 *   <li>STARTING is the initial state. The network is up, and the node waits for the cluster to form.
 *   <li>OPEN follows STARTING when the cluster has formed.
 *   <li>FAILED follows STARTING or OPEN if a disk error occurs or the cluster rejects the node. A failed node answers
 *       every request with the reason for the failure.
 *   <li>CLOSED can follow any other state.
 * </ul>
 */
public final class Lifecycle {

    /** The state of a node. */
    public enum State {
        STARTING,
        OPEN,
        FAILED,
        CLOSED
    }

    private final String node;
    private final Environment environment;
    private final AtomicReference<State> state = new AtomicReference<>(State.STARTING);
    private final CompletableFuture<Boolean> settled = new CompletableFuture<>();
    private volatile @Nullable String failure;

    public Lifecycle(Environment environment, String node) {
        this.environment = environment;
        this.node = node;
    }

    public boolean isStarting() {
        return state.get() == State.STARTING;
    }

    public boolean isOpen() {
        return state.get() == State.OPEN;
    }

    public boolean isClosed() {
        return state.get() == State.CLOSED;
    }

    /** Returns the reason why the node has stopped serving, or null if it has not failed. */
    public @Nullable String failure() {
        return failure;
    }

    /** Moves from STARTING to OPEN. Has no effect in any other state. */
    public void open() {
        state.compareAndSet(State.STARTING, State.OPEN);
    }

    /** Moves from STARTING or OPEN to FAILED, and returns whether the state changed. */
    public boolean fail(String reason) {
        State before = state.get();
        if (before == State.CLOSED || before == State.FAILED || !state.compareAndSet(before, State.FAILED)) {
            return false;
        }
        failure = reason;
        return true;
    }

    /** Moves to CLOSED and returns the previous state. */
    public State close() {
        return state.getAndSet(State.CLOSED);
    }

    /**
     * Wakes the threads in {@link #awaitReady}. Call this method after all work for the transition out of STARTING is
     * done.
     */
    public void settle() {
        settled.complete(true);
    }

    /**
     * Waits until the node is open and can serve requests.
     *
     * @param startupProblem describes why the node is still starting
     * @param obstacle describes why an open node cannot serve requests yet, or returns null if it can
     * @throws UnavailableException if the node fails, is closed, or is not ready in time; the message gives the reason
     */
    public void awaitReady(Duration timeout, Supplier<String> startupProblem, Supplier<@Nullable String> obstacle) {
        long nanos = Timeouts.nanos(timeout);
        long deadlineNanos = environment.nanoTime() + nanos;
        String problem = null;
        try {
            if (environment.get(settled, nanos)) {
                while (true) {
                    if (isClosed()) {
                        throw new UnavailableException("node " + node + " is closed");
                    }
                    String failed = failure;
                    if (failed != null) {
                        throw new UnavailableException("node " + node + " has stopped serving: " + failed);
                    }
                    problem = obstacle.get();
                    if (problem == null) {
                        return;
                    }
                    if (environment.nanoTime() - deadlineNanos >= 0) {
                        break;
                    }
                    environment.sleep(10);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            problem = "the waiting thread was interrupted";
        } catch (ExecutionException | TimeoutException expected) {
            // The node is still starting.
        }
        throw new UnavailableException("node " + node + " is not ready after " + timeout + ": "
                + (problem == null ? startupProblem.get() : problem));
    }
}
