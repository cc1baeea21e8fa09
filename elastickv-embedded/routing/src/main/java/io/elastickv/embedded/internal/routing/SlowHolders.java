package io.elastickv.embedded.internal.routing;

import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the holders of key leases that regularly delay the writes of other keys, because they answer much later than
 * the followers. Occasional pauses do not count. Thread-safe.
 */
final class SlowHolders {
    private static final Logger LOG = LoggerFactory.getLogger(SlowHolders.class);
    private static final long SLOW_NANOS = 10_000_000L;
    private static final int SCORE_FOR_A_BAN = 6;
    private static final long BAN_NANOS = 60_000_000_000L;

    /** The number of a holder's slow confirmations minus its fast ones, and the time of the last slow one. */
    private record Score(int points, long slowNanos) {}

    private final LongSupplier nanos;
    private final Map<String, Score> scores = new HashMap<>();

    SlowHolders(LongSupplier nanos) {
        this.nanos = nanos;
    }

    synchronized void noteDelay(String holder, long delayNanos) {
        long nowNanos = nanos.getAsLong();
        if (isBanned(holder)) {
            return;
        }
        Score old = scores.get(holder);
        if (delayNanos < SLOW_NANOS) {
            scores.computeIfPresent(
                    holder, (_, score) -> score.points == 1 ? null : new Score(score.points - 1, score.slowNanos));
        } else if (old == null || nowNanos - old.slowNanos >= delayNanos) { // Overlapping delays count once.
            scores.put(holder, new Score(old == null ? 1 : old.points + 1, nowNanos));
        }
        if (isBanned(holder)) {
            LOG.info(
                    "node {} keeps delaying writes, and gets no key lease from this node for a minute. Its reads go to"
                            + " the leader meanwhile. Check its garbage collection, processors and network",
                    holder);
        }
    }

    synchronized boolean isBanned(String holder) {
        long nowNanos = nanos.getAsLong();
        scores.values().removeIf(score -> nowNanos - score.slowNanos >= BAN_NANOS);
        Score score = scores.get(holder);
        return score != null && score.points >= SCORE_FOR_A_BAN;
    }
}
