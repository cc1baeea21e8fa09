package io.elastickv.embedded.internal.routing;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tracks whether a shard answers this node's reads, or its writes. A request counts before it reaches the event loop,
 * because a stuck disk can block the loop too. Thread-safe.
 */
public final class Responsiveness {

    private final AtomicInteger pending = new AtomicInteger();
    private final FailureStreak failures = new FailureStreak();

    /** When the shard last answered, or when a request arrived while no other request was pending. */
    private volatile long sinceNanos;

    void begin(long nowNanos) {
        if (pending.get() == 0) {
            sinceNanos = nowNanos;
        }
        pending.incrementAndGet();
    }

    void end() {
        pending.decrementAndGet();
    }

    /** Records an answer. The notice that a request still waits for a lock is an answer too. */
    void answered(long nowNanos) {
        if (sinceNanos != nowNanos) {
            sinceNanos = nowNanos;
        }
        failures.end();
    }

    void timedOut(long nowNanos) {
        failures.add(sinceNanos, nowNanos);
    }

    /** Returns for how long requests have been pending without any answer. */
    public long silentNanos(long nowNanos) {
        return pending.get() == 0 ? 0 : nowNanos - sinceNanos;
    }

    /** Returns for how long requests have kept timing out without any answer. */
    public long failingNanos(long nowNanos) {
        return failures.lengthNanos(nowNanos);
    }
}
