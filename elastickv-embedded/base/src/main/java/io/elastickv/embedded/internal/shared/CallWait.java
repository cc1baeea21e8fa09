package io.elastickv.embedded.internal.shared;

import org.jspecify.annotations.Nullable;

/**
 * Receives the cause of a slow call, for the call's span. The requests that a thread starts report to the instance that
 * is current on that thread. Calls that are not observed have no instance. Thread-safe.
 */
public final class CallWait {

    private static final ThreadLocal<@Nullable CallWait> CURRENT = new ThreadLocal<>();

    private volatile @Nullable WaitCause cause;
    private long longestNanos;

    /** Returns the instance of the call that this thread is working on, or null. */
    public static @Nullable CallWait current() {
        return CURRENT.get();
    }

    /** Makes an instance current, and returns the previous instance, which the caller must restore. */
    public static @Nullable CallWait swap(@Nullable CallWait next) {
        CallWait previous = CURRENT.get();
        CURRENT.set(next);
        return previous;
    }

    /** Returns a task that runs a later step of a call with the call's instance. */
    public static Runnable within(@Nullable CallWait wait, Runnable step) {
        if (wait == null) {
            return step;
        }
        return () -> {
            CallWait previous = swap(wait);
            try {
                step.run();
            } finally {
                swap(previous);
            }
        };
    }

    /** Records a slow step of the call. The longest step with a known cause counts. */
    public synchronized void add(WaitCause found, long nanos) {
        long weight = found == WaitCause.OTHER ? 0 : nanos;
        if (weight >= longestNanos) {
            longestNanos = weight;
            cause = found;
        }
    }

    /** Returns the cause, or null if no step of the call was slow. */
    public @Nullable WaitCause cause() {
        return cause;
    }
}
