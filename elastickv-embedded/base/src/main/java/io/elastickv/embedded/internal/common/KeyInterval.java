package io.elastickv.embedded.internal.common;

import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A half-open interval of keys. Keys are compared as unsigned bytes. The arrays must not be modified.
 *
 * @param from the smallest key in the interval; an empty array means that there is no lower bound
 * @param to the smallest key above the interval, or null if there is no upper bound
 */
public record KeyInterval(byte[] from, byte @Nullable [] to) {

    /** The interval that contains every key. */
    public static final KeyInterval ALL = new KeyInterval(new byte[0], null);

    /** Returns the interval of all keys that start with {@code prefix}. */
    public static KeyInterval withPrefix(byte[] prefix) {
        int length = prefix.length;
        while (length > 0 && prefix[length - 1] == (byte) 0xff) {
            length--;
        }
        if (length == 0) {
            return new KeyInterval(prefix, null);
        }
        byte[] end = Arrays.copyOf(prefix, length);
        end[length - 1]++;
        return new KeyInterval(prefix, end);
    }

    /** Returns the part of this interval that is greater than {@code key}. */
    public KeyInterval after(byte[] key) {
        return Arrays.compareUnsigned(key, from) < 0 ? this : new KeyInterval(Arrays.copyOf(key, key.length + 1), to);
    }

    /** Returns the part of this interval that is less than {@code key}. */
    public KeyInterval before(byte[] key) {
        return to != null && Arrays.compareUnsigned(to, key) <= 0 ? this : new KeyInterval(from, key);
    }

    /** Returns the part of this interval that is greater than or equal to {@code key}. */
    public KeyInterval atLeast(byte[] key) {
        return Arrays.compareUnsigned(key, from) <= 0 ? this : new KeyInterval(key, to);
    }

    /** Returns the part of this interval that is less than or equal to {@code key}. */
    public KeyInterval atMost(byte[] key) {
        return before(Arrays.copyOf(key, key.length + 1));
    }

    /** Returns the part of this interval that follows {@code key} in ascending or, if reversed, descending order. */
    public KeyInterval beyond(byte[] key, boolean reverse) {
        return reverse ? before(key) : after(key);
    }

    /** Returns the interval of the keys that both intervals contain. */
    public KeyInterval intersect(KeyInterval other) {
        return other.to == null ? atLeast(other.from) : atLeast(other.from).before(other.to);
    }

    public boolean overlaps(KeyInterval other) {
        return !intersect(other).isEmpty();
    }

    public boolean isEmpty() {
        return to != null && Arrays.compareUnsigned(from, to) >= 0;
    }

    /** Returns the ascending or, if reversed, descending order of keys. */
    public static Comparator<byte[]> order(boolean reverse) {
        Comparator<byte[]> ascending = Arrays::compareUnsigned;
        return reverse ? ascending.reversed() : ascending;
    }

    public boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0 && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }
}
