package io.elastickv.embedded.internal.servicestate;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Maps prefixes to values. Finding all prefixes of a key takes a few searches, however large the map is. */
final class PrefixIndex<T> {
    private final TreeMap<byte[], T> sorted = new TreeMap<>(Arrays::compareUnsigned);

    void put(byte[] prefix, T value) {
        sorted.put(prefix, value);
    }

    @Nullable
    T get(byte[] prefix) {
        return sorted.get(prefix);
    }

    /** Returns a view of the values that supports removal. */
    Collection<T> values() {
        return sorted.values();
    }

    /** Passes the value of each prefix of {@code key} to {@code action}, starting with the longest prefix. */
    void forEachOf(byte[] key, Consumer<T> action) {
        Map.Entry<byte[], T> candidate = sorted.floorEntry(key);
        while (candidate != null) {
            byte[] prefix = candidate.getKey();
            int common = Arrays.mismatch(prefix, key);
            if (common < 0 || common == prefix.length) {
                action.accept(candidate.getValue());
                candidate = sorted.lowerEntry(prefix);
            } else {
                // The candidate is not a prefix of the key, so continue the search at their common prefix. For example,
                // with the key "abz" and the candidate "abc", continue at "ab". This skips nothing: a longer prefix,
                // such as "abz", sorts after the candidate and would already have been found.
                candidate = sorted.floorEntry(Arrays.copyOf(key, common));
            }
        }
    }
}
