package io.elastickv.embedded.internal.routing;

import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes operations wait for a one-time event, such as the formation of the cluster or the activation of a cluster
 * version. If an operation's deadline passes before the event, the operation fails. This class is thread-safe.
 */
final class WaitingRoom {

    private static final Duration RETRY_AFTER = Duration.ofMillis(100);

    private record Waiting(long deadlineNanos, Completion<?> completion, Runnable start) {}

    private final String self;
    private final int maxOperations;
    private final List<Waiting> waiting = new ArrayList<>();
    private boolean open;
    private @Nullable String refusal;

    /** Creates a waiting room for at most {@code maxOperations} operations of the node named {@code self}. */
    WaitingRoom(String self, int maxOperations) {
        this.self = self;
        this.maxOperations = maxOperations;
    }

    /**
     * Runs {@code start} now if the room is open, and otherwise when the room opens. Fails {@code completion} instead
     * if the room is full or closed.
     */
    void enter(long deadlineNanos, Completion<?> completion, Runnable start) {
        String refused;
        boolean full = false;
        synchronized (this) {
            refused = refusal;
            if (refused == null && !open) {
                full = waiting.size() >= maxOperations;
                if (!full) {
                    waiting.add(new Waiting(deadlineNanos, completion, start));
                    return;
                }
            }
        }
        if (refused != null) {
            completion.failure(new UnavailableException("node " + self + ": " + refused));
        } else if (full) {
            completion.failure(new OverloadedException(
                    "node " + self + ": " + maxOperations
                            + " operations are already waiting for the cluster to form; retry later",
                    RETRY_AFTER));
        } else {
            start.run();
        }
    }

    /** Starts all waiting operations, and lets future operations start immediately. */
    void open() {
        List<Waiting> start;
        synchronized (this) {
            open = true;
            start = new ArrayList<>(waiting);
            waiting.clear();
        }
        for (Waiting operation : start) {
            try {
                operation.start.run();
            } catch (RuntimeException e) {
                // An operation that fails to start must not leave the remaining operations waiting
                // forever.
                operation.completion.failure(
                        new UnavailableException("node " + self + ": could not start the operation: " + e));
            }
        }
    }

    /** Fails all waiting and future operations. Called when the node shuts down. */
    void close(String reason) {
        List<Waiting> unstarted;
        synchronized (this) {
            refusal = reason;
            unstarted = new ArrayList<>(waiting);
            waiting.clear();
        }
        for (Waiting operation : unstarted) {
            operation.completion.failure(new UnavailableException("node " + self + ": " + reason));
        }
    }

    /** Fails the operations whose deadline has passed. The error message includes the text from {@code problem}. */
    void expire(long nowNanos, Supplier<String> problem) {
        List<Waiting> due = new ArrayList<>();
        synchronized (this) {
            if (waiting.isEmpty()) {
                return;
            }
            waiting.removeIf(operation -> nowNanos - operation.deadlineNanos >= 0 && due.add(operation));
        }
        for (Waiting operation : due) {
            operation.completion.failure(new UnavailableException("node " + self + " " + problem.get()));
        }
    }
}
