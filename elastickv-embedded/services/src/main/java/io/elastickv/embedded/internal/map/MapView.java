package io.elastickv.embedded.internal.map;

import io.elastickv.api.Versioned;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.map.ViewIterator.Seen;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Presents a distributed map as a {@link ConcurrentMap}. A key of the wrong type causes a {@link ClassCastException},
 * as the contract of {@code ConcurrentMap} allows.
 */
@SuppressWarnings("unchecked")
final class MapView<K, V> extends AbstractMap<K, V> implements ConcurrentMap<K, V> {
    private final StoreMap<K, V> map;

    MapView(StoreMap<K, V> map) {
        this.map = map;
    }

    @Override
    public int size() {
        return (int) Math.min(map.size(), Integer.MAX_VALUE);
    }

    @Override
    public boolean containsKey(Object key) {
        return map.containsKey((K) key);
    }

    @Override
    public @Nullable V get(Object key) {
        return map.get((K) key).orElse(null);
    }

    @Override
    public @Nullable V put(K key, V value) {
        return map.getAndPut(key, value).orElse(null);
    }

    @Override
    public void putAll(Map<? extends K, ? extends V> entries) {
        map.putAll(entries);
    }

    @Override
    public @Nullable V putIfAbsent(K key, V value) {
        while (!map.putIfAbsent(key, value)) {
            V present = get(key);
            if (present != null) {
                return present;
            }
        }
        return null;
    }

    @Override
    public @Nullable V remove(Object key) {
        return map.getAndRemove((K) key).orElse(null);
    }

    @Override
    public boolean remove(Object key, Object value) {
        return change((K) key, old -> Objects.deepEquals(old, value), null) != null;
    }

    @Override
    public boolean replace(K key, V expected, V value) {
        return change(key, old -> Objects.deepEquals(old, expected), Objects.requireNonNull(value)) != null;
    }

    @Override
    public @Nullable V replace(K key, V value) {
        return change(key, old -> true, Objects.requireNonNull(value));
    }

    /**
     * Computes a new value, and detects concurrent changes by comparing versions. The inherited method compares values,
     * and would loop forever on values that do not override {@code equals}.
     */
    @Override
    public @Nullable V compute(K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
        return map.compute(key, function::apply).orElse(null);
    }

    @Override
    public @Nullable V computeIfPresent(K key, BiFunction<? super K, ? super V, ? extends @Nullable V> function) {
        Objects.requireNonNull(function);
        return map.compute(key, (same, old) -> old == null ? null : function.apply(key, old))
                .orElse(null);
    }

    @Override
    public @Nullable V merge(K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
        return map.merge(key, Objects.requireNonNull(value), function::apply).orElse(null);
    }

    @Override
    public void replaceAll(BiFunction<? super K, ? super V, ? extends V> function) {
        keySet().forEach(key -> computeIfPresent(key, function.andThen(Objects::requireNonNull)));
    }

    /**
     * Replaces the value of a key and returns the old value. A null {@code next} removes the key. If the key is absent
     * or its value fails the test {@code expected}, nothing changes and the result is null.
     */
    private @Nullable V change(K key, Predicate<V> expected, @Nullable V next) {
        while (true) {
            Versioned<V> old = map.getVersioned(key).orElse(null);
            if (old == null || !expected.test(old.value())) {
                return null;
            }
            if (next == null ? map.compareAndRemove(key, old.version()) : map.compareAndSet(key, old.version(), next)) {
                return old.value();
            }
        }
    }

    @Override
    public void clear() {
        map.clear();
    }

    @Override
    public Set<K> keySet() {
        return new View<>(Detail.KEYS, Seen::key, Spliterator.DISTINCT) {
            @Override
            public boolean contains(Object key) {
                return containsKey(key);
            }

            @Override
            public boolean remove(Object key) {
                return map.remove((K) key);
            }
        };
    }

    @Override
    public Collection<V> values() {
        // Values may repeat, so the result must not be a Set, but the View class extends AbstractSet. The
        // checkedCollection wrapper serves only to hide the Set type.
        return Collections.checkedCollection(new View<>(Detail.VALUES, Seen::value, 0), (Class<V>) Object.class);
    }

    @Override
    public Set<Entry<K, V>> entrySet() {
        return new View<>(Detail.VALUES, Seen::entry, Spliterator.DISTINCT) {
            @Override
            public boolean contains(Object other) {
                return testEntry(other, (key, value) -> Objects.deepEquals(get(key), value));
            }

            @Override
            public boolean remove(Object other) {
                return testEntry(other, MapView.this::remove);
            }
        };
    }

    /** Applies a test to the key and value of an entry. Returns false for an object that this map cannot contain. */
    private static boolean testEntry(Object other, BiPredicate<Object, Object> test) {
        try {
            return other instanceof Entry<?, ?> entry
                    && entry.getKey() != null
                    && entry.getValue() != null
                    && test.test(entry.getKey(), entry.getValue());
        } catch (ClassCastException keyOfAnotherType) {
            return false;
        }
    }

    private class View<T> extends AbstractSet<T> {
        private final Detail detail;
        private final Function<Seen<K, V>, T> element;
        private final int characteristics;

        View(Detail detail, Function<Seen<K, V>, T> element, int characteristics) {
            this.detail = detail;
            this.characteristics = characteristics | Spliterator.CONCURRENT | Spliterator.NONNULL;
            this.element = element;
        }

        @Override
        public int size() {
            return MapView.this.size();
        }

        @Override
        public void clear() {
            map.clear();
        }

        /** Reports an unknown size, because other callers may change the map while a stream runs. */
        @Override
        public Spliterator<T> spliterator() {
            return Spliterators.spliteratorUnknownSize(iterator(), characteristics);
        }

        /** Removes every matching element. The inherited method may remove only the first of several equal values. */
        @Override
        public boolean removeAll(Collection<?> others) {
            return removeIf(others::contains);
        }

        @Override
        public boolean retainAll(Collection<?> others) {
            return removeIf(Predicate.not(others::contains));
        }

        @Override
        public boolean removeIf(Predicate<? super T> filter) {
            return iterator().removeMatching(filter, Long.MAX_VALUE);
        }

        @Override
        public boolean remove(Object other) {
            return iterator().removeMatching(Predicate.isEqual(other), 1);
        }

        @Override
        public ViewIterator<K, V, T> iterator() {
            return new ViewIterator<>(map, detail, element);
        }
    }
}
