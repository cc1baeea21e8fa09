package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.common.Backoff;
import java.util.concurrent.BlockingQueue;
import java.util.random.RandomGenerator;

/**
 * Supplies the monotonic clock, the timers and the random numbers for the router and the client layer. That code uses
 * no other source of time or randomness, so the simulation can replay it from a seed. Implementations are thread-safe.
 */
public interface Scheduler {

    /** Returns the time of a monotonic clock, which must be the clock that the node's event loops use. */
    long nanoTime();

    /**
     * Runs a short task after a delay, and returns an action that cancels the task. A task is never lost: once the
     * scheduler is closed, tasks run immediately.
     */
    Runnable after(long nanos, Runnable task);

    /** Returns a generator for pauses and samples. Only the calling thread may use the generator. */
    RandomGenerator random();

    /** Returns a random number for use as an identifier that must differ from the identifiers of all other nodes. */
    long randomId();

    /** Creates the queue on which a blocked caller waits for work. The client layer blocks only on such queues. */
    BlockingQueue<Runnable> newCallerQueue();

    /** Runs all pending tasks immediately. */
    void close();

    /** Returns a random pause that doubles with each attempt, from about 0.2 ms to about 25 ms. */
    default long backoffNanos(int attempt) {
        return random().nextLong(Backoff.CONFLICT.nanos(attempt));
    }
}
