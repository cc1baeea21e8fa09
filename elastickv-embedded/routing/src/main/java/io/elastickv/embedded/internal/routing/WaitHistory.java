package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;

/** The last few periods in which requests have waited, with their causes. Thread-safe. */
final class WaitHistory {

    private static final int MAX_PERIODS = 12;

    private record Period(WaitCause cause, long fromNanos, long toNanos) {}

    private final ArrayDeque<Period> periods = new ArrayDeque<>(1);

    /** Adds a period, which replaces everything that was recorded for the time after its start. */
    synchronized void add(WaitCause cause, long fromNanos, long toNanos) {
        long startNanos = fromNanos;
        while (!periods.isEmpty() && periods.getLast().toNanos - fromNanos >= 0) {
            Period last = periods.removeLast();
            if (last.fromNanos - fromNanos < 0) {
                if (last.cause == cause) {
                    startNanos = last.fromNanos;
                } else {
                    periods.add(new Period(last.cause, last.fromNanos, fromNanos));
                }
                break;
            }
        }
        periods.add(new Period(cause, startNanos, toNanos));
        if (periods.size() > MAX_PERIODS) {
            periods.removeFirst();
        }
    }

    /** Returns the known cause that covers most of a time span, and at least a third, or else {@code fallback}. */
    synchronized WaitCause mainCause(long fromNanos, long toNanos, WaitCause fallback) {
        long spanNanos = toNanos - fromNanos;
        Map<WaitCause, Long> totals = new EnumMap<>(WaitCause.class);
        WaitCause main = fallback;
        long mainNanos = spanNanos / 3;
        for (Period period : periods) {
            long overlap = Math.min(spanNanos, period.toNanos - fromNanos) - Math.max(0, period.fromNanos - fromNanos);
            long total = totals.merge(period.cause, Math.max(0, overlap), Long::sum);
            if (total > mainNanos && period.cause != WaitCause.OTHER) {
                main = period.cause;
                mainNanos = total;
            }
        }
        return main;
    }
}
