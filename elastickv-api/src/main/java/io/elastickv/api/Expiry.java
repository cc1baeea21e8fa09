package io.elastickv.api;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;

/**
 * Specifies when a key expires after a write. Instances are immutable.
 *
 * <pre>{@code
 * Expiry halfAnHour = Expiry.after(Duration.ofMinutes(30));
 * node.store().put(Bytes.utf8("session:17"), Bytes.utf8("ann"), PutOptions.defaults().expiry(halfAnHour));
 * }</pre>
 *
 * <p>Expiry times have millisecond resolution and are compared with the clock of the shard's leader. The shard records
 * the leader's time in the replicated log, and never lets the recorded time go backwards. Once a key has been seen as
 * expired, the key therefore never reappears.
 */
public sealed interface Expiry {

    /** The key does not expire. An existing expiry is removed. */
    record Never() implements Expiry {}

    /** The key keeps its current expiry. A new key does not expire. */
    record Keep() implements Expiry {}

    /**
     * The key expires a fixed time after the shard's leader accepts the write.
     *
     * @param duration the time to live, at least one millisecond
     */
    record After(Duration duration) implements Expiry {

        /**
         * Creates an expiry with the given time to live.
         *
         * @param duration the time to live, at least one millisecond
         * @throws IllegalArgumentException if {@code duration} is less than one millisecond, or its number of
         *     milliseconds does not fit in a {@code long}
         */
        public After {
            Objects.requireNonNull(duration, "duration");
            long millis;
            try {
                millis = duration.toMillis();
            } catch (ArithmeticException e) {
                throw new IllegalArgumentException(
                        "expiry = " + duration + ": too large to be represented in milliseconds", e);
            }
            if (millis < 1) {
                throw new IllegalArgumentException("expiry = " + duration + ": must be at least 1 ms");
            }
        }
    }

    /**
     * The key expires at a fixed time. If that time is in the past, the write deletes the key.
     *
     * @param instant the expiry time
     */
    record At(Instant instant) implements Expiry {}

    /**
     * Returns an expiry with which the key never expires. An existing expiry is removed.
     *
     * @return the expiry
     */
    static Expiry never() {
        return Expiries.NEVER;
    }

    /**
     * Returns an expiry with which the key keeps its current expiry. A new key does not expire.
     *
     * @return the expiry
     */
    static Expiry keep() {
        return Expiries.KEEP;
    }

    /**
     * Returns an expiry with which the key expires a fixed time after the write.
     *
     * @param duration the time to live
     * @return the expiry
     * @throws IllegalArgumentException if {@code duration} is less than one millisecond, or its number of milliseconds
     *     does not fit in a {@code long}
     */
    static Expiry after(Duration duration) {
        return new After(duration);
    }

    /**
     * Returns an expiry with which the key expires at a fixed time.
     *
     * @param instant the expiry time; if this time is in the past, the write deletes the key
     * @return the expiry
     */
    static Expiry at(Instant instant) {
        return new At(Objects.requireNonNull(instant, "instant"));
    }
}
