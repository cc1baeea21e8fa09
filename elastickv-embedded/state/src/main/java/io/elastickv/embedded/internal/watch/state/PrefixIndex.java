package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.SlotKeyIndex;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Maps prefixes to values. Finding all prefixes of a key takes a few searches, however large the map is. Thread-safe.
 */
final class PrefixIndex<T> {
    private final NavigableMap<byte[], T> sorted = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    void put(byte[] prefix, T value) {
        sorted.put(prefix, value);
    }

    @Nullable
    T get(byte[] prefix) {
        return sorted.get(prefix);
    }

    void remove(byte[] prefix) {
        sorted.remove(prefix);
    }

    /** Passes the value of each prefix that a key in a range can have to {@code action}. */
    void forEachOverlapping(KeyInterval keys, Consumer<T> action) {
        if (!keys.isEmpty()) {
            forEachOf(keys.from(), action);
            SlotKeyIndex.valuesWithin(sorted, keys.after(keys.from())).forEach(action);
        }
    }

    /** Returns a view of the values that supports removal. */
    Collection<T> values() {
        return sorted.values();
    }

    /** Passes the value of each prefix of {@code key} to {@code action}, starting with the longest prefix. */
    void forEachOf(byte[] key, Consumer<T> action) {
        forEachOf(key, 0, action);
    }

    /** Like {@link #forEachOf(byte[], Consumer)}, but skips the prefixes that are shorter than {@code minLength}. */
    void forEachOf(byte[] key, int minLength, Consumer<T> action) {
        Map.Entry<byte[], T> candidate = sorted.floorEntry(key);
        while (candidate != null) {
            byte[] prefix = candidate.getKey();
            int common = Arrays.mismatch(prefix, key);
            if (common < 0 || common == prefix.length) {
                if (prefix.length < minLength) {
                    return;
                }
                action.accept(candidate.getValue());
                candidate = sorted.lowerEntry(prefix);
            } else {
                // This loop walks backwards through the sorted prefixes, and has reached one that does not match the
                // key. Jump back to the bytes that it has in common with the key. For example, for the key "abz", jump
                // from "abc" to "ab". The skipped entries, such as "aba", cannot be prefixes of "abz".
                candidate = sorted.floorEntry(Arrays.copyOf(key, common));
            }
        }
    }
}
