package io.elastickv.embedded.internal.raft.log;

import java.lang.ref.Reference;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the log wait out a full heap and then resume. The application and the log share the heap, so that any of their
 * requests may have filled it, and most often a moment later there is room again. For one thread.
 */
final class HeapShortage {

    private static final Logger LOG = LoggerFactory.getLogger(HeapShortage.class);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** More than what is needed for the next segment. */
    private static final int SOME_BYTES = 256 << 10;

    private final String node;
    private long warnedNanos = System.nanoTime() - QUIET_NANOS;

    HeapShortage(String node) {
        this.node = node;
    }

    /** An allocation has failed: waits for a moment. */
    void await(OutOfMemoryError shortage) {
        LockSupport.parkNanos(this, PAUSE_NANOS);
        long now = System.nanoTime();
        if (now - warnedNanos >= QUIET_NANOS) {
            warnedNanos = now;
            try {
                LOG.warn(
                        "node {}: the log waits for memory ({}); give the JVM more heap, or accept less at a time:"
                                + " maxPendingBytes",
                        node,
                        shortage.getMessage());
            } catch (OutOfMemoryError again) {
                // It is said later, if there is still need.
            }
        }
    }

    /**
     * Makes sure that there is some memory now, before something begins that must not be left half done.
     *
     * @throws OutOfMemoryError if there is none
     */
    @SuppressWarnings("ReachabilityFenceUsage") // only so that the allocation is not optimised away
    static void requireSome() {
        Reference.reachabilityFence(new byte[SOME_BYTES]);
    }
}
