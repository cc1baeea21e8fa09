package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import org.jspecify.annotations.Nullable;

/** Measures for how long calls have kept failing. Thread-safe. */
public final class FailureStreak {

    /** A streak ends this long after its last failure, so that a node without traffic does not stay unhealthy. */
    static final long MEMORY_NANOS = 5_000_000_000L;

    private record Span(long firstNanos, long lastNanos) {}

    private volatile @Nullable Span span;

    /** Records a failed call, unless the failure is an answer of the cluster, such as a refused argument. */
    public void add(ElastickvException failure, long startNanos, long nowNanos) {
        if (failure instanceof UnavailableException
                || failure instanceof OverloadedException
                || failure instanceof OutcomeUnknownException) {
            add(startNanos, nowNanos);
        }
    }

    synchronized void add(long startNanos, long nowNanos) {
        Span before = span;
        boolean continues =
                before != null && startNanos - before.lastNanos < MEMORY_NANOS && startNanos - before.firstNanos > 0;
        try {
            span = new Span(before != null && continues ? before.firstNanos : startNanos, nowNanos);
        } catch (OutOfMemoryError ignored) {
            // The caller must still receive the failure.
        }
    }

    void end() {
        if (span != null) {
            span = null;
        }
    }

    /** Returns the time from the start of the first failed call to the last failure, or 0 if the streak has ended. */
    public long lengthNanos(long nowNanos) {
        Span current = span;
        return current == null || nowNanos - current.lastNanos >= MEMORY_NANOS
                ? 0
                : current.lastNanos - current.firstNanos;
    }
}
