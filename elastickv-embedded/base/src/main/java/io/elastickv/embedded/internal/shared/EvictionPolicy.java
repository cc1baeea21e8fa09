package io.elastickv.embedded.internal.shared;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** A value of the Redis setting {@code maxmemory-policy}, which selects the keys that a nearly full node deletes. */
public enum EvictionPolicy {
    NONE("noeviction"),
    ALL_KEYS_LRU("allkeys-lru"),
    VOLATILE_LRU("volatile-lru"),
    VOLATILE_TTL("volatile-ttl"),
    ALL_KEYS_RANDOM("allkeys-random"),
    VOLATILE_RANDOM("volatile-random");

    private final String redisName;

    EvictionPolicy(String redisName) {
        this.redisName = redisName;
    }

    /**
     * Returns the policy with the given Redis name, ignoring case.
     *
     * @throws IllegalArgumentException if no supported policy has the name
     */
    public static EvictionPolicy parse(String name) {
        String wanted = name.toLowerCase(Locale.ROOT);
        return Arrays.stream(values())
                .filter(policy -> policy.redisName.equals(wanted))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("argument(s) must be one of the following: "
                        + Arrays.stream(values()).map(EvictionPolicy::toString).collect(Collectors.joining(", "))
                        + (wanted.endsWith("-lfu") ? " (the LFU policies are not supported)" : "")));
    }

    /** Returns whether the policy evicts only keys that have an expiry time. */
    public boolean needsExpiry() {
        return this == VOLATILE_LRU || this == VOLATILE_TTL || this == VOLATILE_RANDOM;
    }

    /** Returns whether the policy evicts the least recently used keys first. */
    public boolean isLru() {
        return this == ALL_KEYS_LRU || this == VOLATILE_LRU;
    }

    /** Returns the policy's name in Redis. */
    @Override
    public String toString() {
        return redisName;
    }
}
