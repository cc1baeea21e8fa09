package io.elastickv.embedded.internal.node.base;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Provides a clock and blocking waits, so that simulations can replace them with virtual time. Thread-safe. */
public interface Waiting {

    /** Uses the system clock and blocks the calling thread. */
    Waiting REAL = new Waiting() {
        @Override
        public long nanos() {
            return System.nanoTime();
        }

        @Override
        public <T> T get(CompletableFuture<T> future, long nanos)
                throws InterruptedException, ExecutionException, TimeoutException {
            return future.get(nanos, TimeUnit.NANOSECONDS);
        }
    };

    /** Returns the monotonic time in nanoseconds. */
    long nanos();

    /** Waits for {@code future} like {@link CompletableFuture#get(long, TimeUnit)}. */
    <T> T get(CompletableFuture<T> future, long nanos)
            throws InterruptedException, ExecutionException, TimeoutException;

    /** Sleeps between two polls. Returns false if the thread is interrupted, and leaves the interrupt flag set. */
    static boolean pause(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
