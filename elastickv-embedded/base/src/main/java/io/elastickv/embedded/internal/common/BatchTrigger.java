package io.elastickv.embedded.internal.common;

import java.util.function.Function;

/**
 * Decides when the requests that wait behind a batch start as the next batch. A trigger fires exactly once: when the
 * expected number of requests has arrived, when its time limit has passed, or when its owner fires it, whichever
 * happens first. The owner keeps the waiting requests and chooses the number and the limit.
 *
 * <p>Callers often send their next request as soon as they have an answer. If the next batch started at once, those
 * requests would just miss the batch, and each batch would serve only half of the callers. An owner avoids this by
 * <em>gathering</em>: before it answers n requests, the owner tells the trigger to {@link #expect} n new requests.
 *
 * <p>The owner's lock guards the trigger, so that firing and taking the waiting requests are one atomic step. Call
 * {@link #fire} and {@link #fireWithin} without holding that lock, and all other methods while holding it.
 */
public final class BatchTrigger {

    /** Runs delayed tasks. */
    public interface Delays {
        /** Runs a task after a delay, or at once after a shutdown. Returns an action that cancels the task. */
        Runnable after(long nanos, Runnable task);
    }

    private final Object lock;
    private final Delays delays;
    private final Function<BatchTrigger, Runnable> prepare;

    private boolean fired;
    private int missing;
    private Runnable cancelTimer = () -> {};

    /**
     * Creates a trigger that expects no requests and has no time limit.
     *
     * @param prepare is called with the lock held when the trigger fires, and returns the action that starts the batch.
     *     The action runs after the lock has been released.
     */
    public BatchTrigger(Object lock, Delays delays, Function<BatchTrigger, Runnable> prepare) {
        this.lock = lock;
        this.delays = delays;
        this.prepare = prepare;
    }

    /** Sets the number of requests for which the batch waits from now on, and returns this trigger. */
    public BatchTrigger expect(int requests) {
        missing = requests;
        return this;
    }

    /** Counts a request. Returns true if all expected requests have arrived, so that the owner should fire. */
    public boolean countArrival() {
        missing = Math.max(0, missing - 1);
        return missing == 0;
    }

    /** Returns the number of expected requests that have not arrived. */
    public int missing() {
        return missing;
    }

    /** Returns whether the trigger has not fired and still expects requests. */
    public boolean isWaiting() {
        return !fired && missing > 0;
    }

    /** Makes the trigger fire after the given time at the latest. Replaces an earlier time limit. */
    public void fireWithin(long nanos) {
        Runnable cancelNew = delays.after(nanos, this::fire);
        Runnable cancelObsolete;
        synchronized (lock) {
            cancelObsolete = fired ? cancelNew : cancelTimer;
            cancelTimer = cancelNew;
        }
        cancelObsolete.run();
    }

    /** Starts the batch, unless the trigger has already fired. */
    public void fire() {
        Runnable cancel;
        Runnable start;
        synchronized (lock) {
            if (fired) {
                return;
            }
            fired = true;
            cancel = cancelTimer;
            start = prepare.apply(this);
        }
        cancel.run();
        start.run();
    }
}
