package io.elastickv.jcache;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps other threads from calling a listener or a loader while or after it is closed. */
final class Gate {
    private static final Logger LOG = LoggerFactory.getLogger(Gate.class);

    private final ReentrantReadWriteLock inside = new ReentrantReadWriteLock();
    private volatile boolean closed;
    /** Runs the call unless the gate is closed, and returns whether it did. */
    boolean pass(Runnable call) {
        if (!inside.readLock().tryLock()) {
            return false;
        }
        try {
            if (closed) {
                return false;
            }
            call.run();
            return true;
        } finally {
            inside.readLock().unlock();
        }
    }
    /** Waits for the calls that have begun, unless it is one of them that closes. */
    void close() {
        closed = true;
        if (inside.getReadHoldCount() > 0) {
            return;
        }
        try {
            if (inside.writeLock().tryLock(Calls.PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                inside.writeLock().unlock();
            } else {
                LOG.warn("Closing a listener or loader that still runs after {} s", Calls.PATIENCE_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
