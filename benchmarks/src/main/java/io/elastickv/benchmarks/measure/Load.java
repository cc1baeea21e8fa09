package io.elastickv.benchmarks.measure;

/** A running workload. A load starts when it is created and can be used only once. */
public interface Load {
    /** Waits until the load has reached its steady state, so that a measurement can begin. */
    default void awaitSteady() throws InterruptedException {}

    /** Returns the number of operations that have succeeded so far. */
    long succeeded();

    /** Stops the load, waits for the operations in flight and returns the number of failed operations. */
    long stopAndCountFailed() throws InterruptedException;
}
