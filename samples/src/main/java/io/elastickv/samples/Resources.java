package io.elastickv.samples;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes resources in the reverse of the order in which they were added. Closing is idempotent, and a resource that is
 * added after closing is closed immediately. Thread-safe.
 */
final class Resources implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Resources.class);

    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private boolean closed;

    /** Takes ownership of {@code resource} and returns it. */
    <T extends AutoCloseable> T add(T resource) {
        synchronized (this) {
            if (!closed) {
                open.push(resource);
                return resource;
            }
        }
        close(resource);
        throw new IllegalStateException("shut down during startup");
    }

    /**
     * Checks that this object has not been closed.
     *
     * @throws IllegalStateException if this object has been closed
     */
    synchronized void requireOpen() {
        if (closed) {
            throw new IllegalStateException("shut down during startup");
        }
    }

    @Override
    public void close() {
        while (true) {
            AutoCloseable next;
            synchronized (this) {
                closed = true;
                next = open.poll();
            }
            if (next == null) {
                return;
            }
            close(next);
        }
    }

    /** Closes one resource, and logs a failure instead of throwing it. */
    static void close(AutoCloseable resource) {
        try {
            resource.close();
        } catch (Exception e) {
            LOG.warn("Failed to close {}", resource.getClass().getSimpleName(), e);
        }
    }
}
