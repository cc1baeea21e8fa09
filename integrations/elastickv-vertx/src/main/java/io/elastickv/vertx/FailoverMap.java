package io.elastickv.vertx;

import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The map in which Vert.x lists the verticles of each instance. When an instance leaves, Vert.x also fails over every
 * entry that is not in that event's list of members. Iterations therefore hide the instances that have joined since.
 */
final class FailoverMap<K, V> extends AbstractMap<K, V> {
    static final String NAME = "__vertx.haInfo";

    private final Map<K, V> stored;
    private final Membership membership;

    FailoverMap(Map<K, V> stored, Membership membership) {
        this.stored = stored;
        this.membership = membership;
    }

    @Override
    public Set<Entry<K, V>> entrySet() {
        return stored.entrySet().stream()
                .filter(entry -> !membership.joinedLater(entry.getKey()))
                .collect(Collectors.toUnmodifiableSet());
    }

    @Override
    public boolean containsKey(Object key) {
        return stored.containsKey(key);
    }

    @Override
    public @Nullable V get(Object key) {
        return stored.get(key);
    }

    @Override
    public @Nullable V put(K key, V value) {
        return stored.put(key, value);
    }

    @Override
    public @Nullable V remove(Object key) {
        return stored.remove(key);
    }
}
