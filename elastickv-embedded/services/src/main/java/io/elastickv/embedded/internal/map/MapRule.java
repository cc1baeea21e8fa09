package io.elastickv.embedded.internal.map;

import io.elastickv.api.Expiry;
import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A policy in the form that reads and writes need.
 *
 * @param expiry the expiry of a write, or null if the policy sets none
 * @param timeToIdle null unless reads extend the expiry
 */
record MapRule(
        MapPolicy policy, @Nullable Expiry expiry, @Nullable Duration timeToIdle, SizeBounds.@Nullable Bound bound) {
    static final MapRule NONE = new MapRule(MapPolicy.none(), null, null, null);

    static MapRule of(String map, MapPolicy policy) {
        Optional<Duration> idle = policy.timeToIdle()
                .filter(time ->
                        policy.timeToLive().stream().allMatch(live -> live.compareTo(IdleExpiry.lifetime(time)) > 0));
        return new MapRule(
                policy,
                idle.map(IdleExpiry::lifetime)
                        .or(policy::timeToLive)
                        .map(Expiry::after)
                        .orElse(null),
                idle.orElse(null),
                policy.maxSize().isEmpty()
                        ? null
                        : SizeBounds.Bound.ofPolicy(map, policy.maxSize().getAsLong()));
    }

    /**
     * Returns whether an explicit expiry needs one of the {@link Deadlines}, because reads would extend it otherwise.
     */
    boolean needsDeadline(@Nullable Expiry explicit) {
        return timeToIdle != null && (explicit instanceof Expiry.After || explicit instanceof Expiry.At);
    }

    /** Returns the same rule for another map. */
    MapRule forMap(String map) {
        return bound == null
                ? this
                : new MapRule(policy, expiry, timeToIdle, SizeBounds.Bound.ofPolicy(map, bound.max()));
    }
}
