package io.elastickv.embedded.internal.transport;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Defers waking the threads that write to the network, so that a batch of messages from one thread costs only one
 * wake-up per peer. All state is thread-local.
 */
final class SendScopes {
    /**
     * Null for the application's threads, where a scope would keep the class loader alive after the node has closed.
     */
    @SuppressWarnings("ThreadLocalUsage") // Each channel batches separately.
    private final ThreadLocal<@Nullable Scope> scopes = new ThreadLocal<>();

    private static final class Scope {
        boolean batching;
        Link[] dirty = new Link[8];
        int count;

        void add(Link link) {
            for (int i = count - 1; i >= 0; i--) {
                if (dirty[i] == link) {
                    return;
                }
            }
            if (count == dirty.length) {
                dirty = Arrays.copyOf(dirty, 2 * count);
            }
            dirty[count++] = link;
        }

        void flush() {
            for (int i = 0; i < count; i++) {
                dirty[i].signal();
            }
            count = 0;
        }
    }

    private Scope scope() {
        Scope scope = scopes.get();
        if (scope == null) {
            scope = new Scope();
            scopes.set(scope);
        }
        return scope;
    }

    /** Wakes the link's sender on this thread's next {@link #flush}. */
    void later(Link link) {
        scope().add(link);
    }

    /**
     * Wakes the thread that writes the link's messages to the network. If the calling thread is batching, the wake-up
     * is deferred until its next {@link #flush}.
     */
    public void send(Link link) {
        Scope scope = scopes.get();
        if (scope != null && scope.batching) {
            scope.add(link);
        } else {
            link.signal();
        }
    }

    void flush() {
        scope().flush();
    }

    /**
     * Turns on batching for this thread: from now on, {@link #send} defers its wake-up until the next {@link #flush}.
     */
    void batch() {
        scope().batching = true;
    }

    /**
     * Runs {@code body} with batching enabled and then flushes. If this thread is already batching, only runs
     * {@code body}.
     */
    public void batched(Runnable body) {
        Scope scope = scope();
        if (scope.batching) {
            body.run();
            return;
        }
        scope.batching = true;
        try {
            body.run();
        } finally {
            scope.batching = false;
            scope.flush();
        }
    }
}
