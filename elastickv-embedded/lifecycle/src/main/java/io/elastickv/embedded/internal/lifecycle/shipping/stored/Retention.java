package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Says which past states the log keeps.
 *
 * @param intervalMillis the time between two listed states
 * @param states the number of listed states, including the present one
 * @param millis for how long every moment can be restored
 * @param isChosen whether the application has set that time, so that the log does not shorten it to save space
 */
public record Retention(long intervalMillis, int states, long millis, boolean isChosen) {
    private static final long DAY_MILLIS = 86_400_000;

    /** Combines the builder's settings. */
    public static Retention of(Duration interval, int states, @Nullable Duration chosen) {
        return chosen == null
                ? new Retention(interval.toMillis(), states, interval.toMillis() * (states - 1), false)
                : new Retention(Math.min(interval.toMillis(), chosen.toMillis()), states, chosen.toMillis(), true);
    }

    /** Returns the age at which a base with outdated values is replaced. A large base lasts a second per megabyte. */
    long baseMillis(long liveBytes) {
        return Math.max(Math.max(millis, intervalMillis), Math.min(DAY_MILLIS, liveBytes / 1_000));
    }
}
