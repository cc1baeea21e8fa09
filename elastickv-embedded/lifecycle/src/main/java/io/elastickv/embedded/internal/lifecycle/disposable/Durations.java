package io.elastickv.embedded.internal.lifecycle.disposable;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** Measures for how long each of several conditions has held without a break. Not thread-safe. */
final class Durations<K> {

    private final Map<K, Long> sinceNanos = new HashMap<>();

    /** Records the conditions that hold now, and returns those that have held for at least {@code nanos}. */
    Set<K> lasting(Collection<K> holding, long nanos, long nowNanos) {
        sinceNanos.keySet().retainAll(holding);
        Set<K> lasting = new LinkedHashSet<>();
        for (K key : holding) {
            if (nowNanos - sinceNanos.computeIfAbsent(key, first -> nowNanos) >= nanos) {
                lasting.add(key);
            }
        }
        return lasting;
    }
}
