package io.elastickv.embedded.internal.watch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Measures how long a subscriber has been behind the latest changes. A change carries no commit time, so the lag is
 * counted from the moment at which this node learns that the subscriber is behind.
 *
 * <p>A subscriber follows each range of slots with a separate poll, so the lag is tracked per range. A range is
 * identified by its first slot. Thread-safe.
 */
final class WatchLag {

    /**
     * A special value that stands for all slot ranges. Used while the subscriber receives all current entries after a
     * reset.
     */
    static final int ALL_RANGES = -1;

    /** The lag in one range of slots. */
    static final class Range {
        private boolean behind;
        private long sinceNanos;

        /** Notes that the subscriber is behind. If the subscriber was already behind, the earlier time remains. */
        synchronized void behind(long nowNanos) {
            if (!behind) {
                behind = true;
                sinceNanos = nowNanos;
            }
        }

        synchronized void caughtUp() {
            behind = false;
        }

        private synchronized long nanos(long nowNanos) {
            return behind ? nowNanos - sinceNanos : 0;
        }
    }

    private final Map<Integer, Range> ranges = new ConcurrentHashMap<>();

    Range of(int firstSlot) {
        return ranges.computeIfAbsent(firstSlot, any -> new Range());
    }

    /** Returns the lag of the range that has been behind for the longest time, or 0. */
    long nanos(long nowNanos) {
        return ranges.values().stream()
                .mapToLong(range -> range.nanos(nowNanos))
                .reduce(0, Math::max);
    }
}
