package io.elastickv.embedded.internal.common;

import java.util.Arrays;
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

    public boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0 && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }
}
