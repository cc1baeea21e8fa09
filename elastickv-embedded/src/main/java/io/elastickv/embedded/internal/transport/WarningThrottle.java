package io.elastickv.embedded.internal.transport;

/** Limits one kind of warning to once every ten seconds. Thread-safe. */
final class WarningThrottle {
    private static final long INTERVAL_NANOS = 10_000_000_000L;

    private long lastNanos = -INTERVAL_NANOS;

    synchronized boolean pass(long nowNanos) {
        if (nowNanos - lastNanos < INTERVAL_NANOS) {
            return false;
        }
        lastNanos = nowNanos;
        return true;
    }
}
