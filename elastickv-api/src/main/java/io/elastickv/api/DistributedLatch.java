package io.elastickv.api;

import java.time.Duration;

/** A count that others wait to become zero. It belongs to no node, and stays until it is reset. Thread-safe. */
public interface DistributedLatch {
    /** Counts one down, unless it is zero; returns what is left. */
    long countDown();

    /** What is left. */
    long count();

    /** Waits at most so long, and returns whether it has become zero. */
    boolean await(Duration wait) throws InterruptedException;

    /** Deletes what is stored, so that it has its first count again. */
    void reset();
}
