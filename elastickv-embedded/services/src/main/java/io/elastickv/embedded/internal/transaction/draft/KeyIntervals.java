package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A set of keys, stored as intervals that neither overlap nor touch. Every interval that is passed in must have an
 * upper bound. An interval within one partition always has such a bound.
 */
public final class KeyIntervals {
    private final NavigableMap<byte[], KeyInterval> byStart = new TreeMap<>(KeyInterval.order(false));

    static byte[] end(KeyInterval keys) {
        return Objects.requireNonNull(keys.to());
    }

    /** Returns the rest of the interval {@code keys} after its first part, {@code head}, has been read. */
    public static KeyInterval following(KeyInterval keys, KeyInterval head, boolean reverse) {
        return reverse ? keys.before(head.from()) : keys.atLeast(end(head));
    }

    /** Returns the part of {@code keys} that is read up to and including {@code key}. */
    static KeyInterval through(KeyInterval keys, byte[] key, boolean reverse) {
        return reverse ? keys.atLeast(key) : keys.atMost(key);
    }

    /** Returns the entries of a map whose keys lie in an interval, in the order in which they are read. */
    static <V> NavigableMap<byte[], V> slice(NavigableMap<byte[], V> map, KeyInterval keys, boolean reverse) {
        NavigableMap<byte[], V> ascending =
                map.subMap(keys.from(), true, keys.isEmpty() ? keys.from() : end(keys), false);
        return reverse ? ascending.descendingMap() : ascending;
    }

    public void add(KeyInterval keys) {
        if (keys.isEmpty()) {
            return;
        }
        byte[] from = keys.from();
        byte[] to = end(keys);
        for (Map.Entry<byte[], KeyInterval> last = byStart.floorEntry(to);
                last != null && Arrays.compareUnsigned(end(last.getValue()), from) >= 0;
                last = byStart.floorEntry(to)) {
            KeyInterval joined = last.getValue();
            byStart.remove(joined.from());
            from = Arrays.compareUnsigned(joined.from(), from) < 0 ? joined.from() : from;
            to = Arrays.compareUnsigned(end(joined), to) > 0 ? end(joined) : to;
        }
        byStart.put(from, new KeyInterval(from, to));
    }

    boolean contains(byte[] key) {
        Map.Entry<byte[], KeyInterval> candidate = byStart.floorEntry(key);
        return candidate != null && candidate.getValue().contains(key);
    }

    /**
     * Returns the longest initial part of the interval {@code keys} that lies entirely in this set. The result may be
     * empty.
     */
    public KeyInterval containedHead(KeyInterval keys, boolean reverse) {
        Map.Entry<byte[], KeyInterval> candidate =
                reverse ? byStart.lowerEntry(end(keys)) : byStart.floorEntry(keys.from());
        byte[] start = reverse ? end(keys) : keys.from();
        return candidate == null || Arrays.compareUnsigned(end(candidate.getValue()), start) < 0
                ? new KeyInterval(start, start)
                : keys.intersect(candidate.getValue());
    }

    /**
     * Returns the longest initial part of the interval {@code keys} that lies entirely outside this set. The interval's
     * first key must be outside the set.
     */
    KeyInterval missingHead(KeyInterval keys, boolean reverse) {
        Map.Entry<byte[], KeyInterval> next =
                reverse ? byStart.lowerEntry(end(keys)) : byStart.higherEntry(keys.from());
        if (next == null) {
            return keys;
        }
        return reverse ? keys.atLeast(end(next.getValue())) : keys.before(next.getKey());
    }

    /** Returns the intervals in ascending order. */
    Collection<KeyInterval> intervals() {
        return byStart.values();
    }

    boolean hasSameKeys(KeyIntervals other) {
        return byStart.size() == other.byStart.size()
                && intervals().stream().allMatch(keys -> {
                    KeyInterval same = other.byStart.get(keys.from());
                    return same != null && Arrays.equals(same.to(), keys.to());
                });
    }
}
