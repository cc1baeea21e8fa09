package io.elastickv.benchmarks;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import java.nio.ByteBuffer;
import java.util.Locale;

/** Derives keys and values from an index, so that a benchmark can verify a value without storing a copy of it. */
final class Workload {

    /** The size of a key in bytes. */
    static final int KEY_BYTES = 16;

    private Workload() {}

    /**
     * Returns the key for {@code index}. The key has {@link #KEY_BYTES} hexadecimal digits and differs for each index.
     */
    static Bytes key(long index) {
        return Bytes.utf8(String.format(Locale.ROOT, "%016x", mix(index)));
    }

    /** Returns the keys for the indices from 0 to {@code count - 1}. */
    static Bytes[] keys(int count) {
        Bytes[] keys = new Bytes[count];
        for (int i = 0; i < count; i++) {
            keys[i] = key(i);
        }
        return keys;
    }

    /** Returns the value for {@code index}. */
    static Bytes value(long index, int size) {
        ByteBuffer bytes = ByteBuffer.allocate((size + Long.BYTES - 1) / Long.BYTES * Long.BYTES);
        for (long word = mix(~index); bytes.hasRemaining(); word = mix(word)) {
            bytes.putLong(word);
        }
        return size == bytes.capacity() ? UnsafeBytes.wrap(bytes.array()) : Bytes.copyOf(bytes.array(), 0, size);
    }

    /**
     * Scrambles a number with the finalizer of SplitMix64, which is a permutation of all longs (Steele, Lea and Flood:
     * Fast Splittable PRNGs, 2014).
     */
    static long mix(long z) {
        long x = z + 0x9e3779b97f4a7c15L;
        x = (x ^ (x >>> 30)) * 0xbf58476d1ce4e5b9L;
        x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
        return x ^ (x >>> 31);
    }
}
