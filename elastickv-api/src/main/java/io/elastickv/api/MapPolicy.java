package io.elastickv.api;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The expiry and size limits that every node applies to a map. Instances are immutable. See
 * {@link DistributedMap#setPolicy}.
 */
public final class MapPolicy {
    private static final MapPolicy NONE = new MapPolicy(0, 0, 0);
    private static final Duration LONGEST = Duration.ofDays(36_500);

    private final long liveMillis;
    private final long idleMillis;
    private final long maxSize;

    private MapPolicy(long liveMillis, long idleMillis, long maxSize) {
        this.liveMillis = liveMillis;
        this.idleMillis = idleMillis;
        this.maxSize = maxSize;
    }

    /** {@return the policy without limits, which every map has at first} */
    public static MapPolicy none() {
        return NONE;
    }

    /**
     * {@return a policy under which an entry expires at the latest the given time after its last write}
     *
     * @param time the time to live, which is rounded down to milliseconds
     * @throws IllegalArgumentException if {@code time} is not between 1 ms and 100 years
     */
    public MapPolicy withTimeToLive(Duration time) {
        return new MapPolicy(millis("timeToLive", time), idleMillis, maxSize);
    }

    /**
     * {@return a policy under which an entry expires when it is neither written nor read by its key} The entry expires
     * between 1 and 1.25 times the given time after its last use.
     *
     * @param time the time to idle, which is rounded down to milliseconds
     * @throws IllegalArgumentException if {@code time} is not between 1 ms and 100 years
     */
    public MapPolicy withTimeToIdle(Duration time) {
        return new MapPolicy(liveMillis, millis("timeToIdle", time), maxSize);
    }

    /**
     * {@return a policy that limits the number of entries} The limit works like {@link DistributedMap#withMaxSize}, but
     * eviction spares the entries that are likely to be read.
     *
     * @param entries the maximum number of entries in the whole cluster
     * @throws IllegalArgumentException if {@code entries} is not positive
     */
    public MapPolicy withMaxSize(long entries) {
        if (entries < 1) {
            throw new IllegalArgumentException("maxSize = " + entries + ": must be positive");
        }
        return new MapPolicy(liveMillis, idleMillis, entries);
    }

    /** {@return the time to live, if this policy has one} */
    public Optional<Duration> timeToLive() {
        return liveMillis == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(liveMillis));
    }

    /** {@return the time to idle, if this policy has one} */
    public Optional<Duration> timeToIdle() {
        return idleMillis == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(idleMillis));
    }

    /** {@return the maximum number of entries, if this policy has one} */
    public OptionalLong maxSize() {
        return maxSize == 0 ? OptionalLong.empty() : OptionalLong.of(maxSize);
    }

    private static long millis(String setting, Duration time) {
        if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(setting + " = " + time + ": must be between 1 ms and 100 years");
        }
        return time.toMillis();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MapPolicy that
                && liveMillis == that.liveMillis
                && idleMillis == that.idleMillis
                && maxSize == that.maxSize;
    }

    @Override
    public int hashCode() {
        return Objects.hash(liveMillis, idleMillis, maxSize);
    }

    @Override
    public String toString() {
        return "MapPolicy[timeToLive=" + timeToLive().map(Duration::toString).orElse("none")
                + ", timeToIdle=" + timeToIdle().map(Duration::toString).orElse("none")
                + ", maxSize=" + (maxSize == 0 ? "none" : maxSize) + "]";
    }
}
