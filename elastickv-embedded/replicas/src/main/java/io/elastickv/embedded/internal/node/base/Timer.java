package io.elastickv.embedded.internal.node.base;

/** Runs tasks after a delay. Thread-safe. */
@FunctionalInterface
public interface Timer {

    /** Runs {@code task} on any thread after about {@code nanos} nanoseconds. Drops the task if the node is closed. */
    void after(long nanos, Runnable task);
}
