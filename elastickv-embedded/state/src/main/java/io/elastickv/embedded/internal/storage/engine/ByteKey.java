package io.elastickv.embedded.internal.storage.engine;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a byte array for use as a key in a hash map. The array must not be modified afterwards.
 *
 * <p>{@code ByteKey} implements {@link Comparable} so that a hash map can keep colliding keys in a search tree. Lookups
 * then stay fast even if a client deliberately chooses keys with the same hash code.
 */
public final class ByteKey implements Comparable<ByteKey> {

    public final byte[] bytes;
    private final int hash;

    public ByteKey(byte[] bytes) {
        this.bytes = bytes;
        this.hash = Arrays.hashCode(bytes);
    }

    @Override
    public int compareTo(ByteKey other) {
        return Arrays.compare(bytes, other.bytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ByteKey that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
