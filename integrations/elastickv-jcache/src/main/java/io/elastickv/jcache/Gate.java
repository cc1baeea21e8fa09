package io.elastickv.jcache;

import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Guards the calls to a cache listener or cache loader. Once closing has begun, the gate lets no new call through. */
final class Gate {
    private static final Logger LOG = LoggerFactory.getLogger(Gate.class);

    private final ReentrantReadWriteLock inside = new ReentrantReadWriteLock();
    private volatile boolean closed;
    /** Runs the call unless the gate is closed, and returns whether the call ran. */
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
    /**
     * Closes the gate and waits for the calls that are in progress. If one of those calls invokes this method, the
     * method does not wait.
     */
    void close() {
        closed = true;
        if (inside.getReadHoldCount() > 0) {
            return;
        }
        if (Uninterruptibly.await(TimeUnit.SECONDS.toNanos(Calls.PATIENCE_SECONDS), inside.writeLock()::tryLock)) {
            inside.writeLock().unlock();
        } else {
            LOG.warn(
                    "Waited {} s for a running call to a cache listener or loader to return before"
                            + " closing that listener or loader. Closing continues although the call is still"
                            + " running.",
                    Calls.PATIENCE_SECONDS);
        }
    }
}
