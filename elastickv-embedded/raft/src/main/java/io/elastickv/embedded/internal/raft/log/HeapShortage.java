package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.common.OncePerInterval;
import java.lang.ref.Reference;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the log pause while the heap is full, and resume when memory is available again. The log shares the heap with
 * the application, so any request may fill the heap. The shortage usually lasts only a short time. Each instance is
 * used by one thread.
 */
final class HeapShortage {

    private static final Logger LOG = LoggerFactory.getLogger(HeapShortage.class);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    /** An amount of memory that is more than enough to create the log's next segment file. */
    private static final int SOME_BYTES = 256 << 10;

    private final String node;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(10));

    HeapShortage(String node) {
        this.node = node;
    }

    /** Pauses briefly after a failed allocation, and logs a rate-limited warning. */
    void await(OutOfMemoryError shortage) {
        LockSupport.parkNanos(this, PAUSE_NANOS);
        if (warnings.tryAcquire(System.nanoTime())) {
            try {
                LOG.warn(
                        "node {}: the log is paused because the heap is full ({}); increase the heap or lower"
                                + " maxPendingBytes",
                        node,
                        shortage.getMessage());
            } catch (OutOfMemoryError again) {
                // The warning is logged later if the shortage persists.
            }
        }
    }

    /**
     * Checks that some heap is available, before an operation that must not be left half finished.
     *
     * @throws OutOfMemoryError if the heap is full
     */
    @SuppressWarnings("ReachabilityFenceUsage") // Prevents the allocation from being optimized away.
    static void requireSome() {
        Reference.reachabilityFence(new byte[SOME_BYTES]);
    }
}
