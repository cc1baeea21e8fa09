package io.elastickv.embedded.internal.collection;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The hash function of {@link FieldTable}. The function is part of the stored format. Each table has its own random
 * seed, so a client cannot prepare fields that all fall into one bucket.
 */
final class Hashing {
    /** The number of bits in a hash. Scan cursors are hashes, and JavaScript clients parse them as 53-bit numbers. */
    static final int BITS = 48;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** 2^64 divided by the golden ratio. */
    private static final long SPREAD = 0x9e3779b97f4a7c15L;

    private Hashing() {}

    static long hash(long seed, byte[] bytes) {
        long state = mix(seed + SPREAD);
        long secret = mix(state);
        state += bytes.length;
        int i = 0;
        for (; i + Long.BYTES <= bytes.length; i += Long.BYTES) {
            state = mix(state ^ (long) LONGS.get(bytes, i)) + secret;
        }
        long tail = 0;
        for (; i < bytes.length; i++) {
            tail = tail << 8 | (bytes[i] & 0xff);
        }
        return mix(mix(state) ^ tail) >>> (Long.SIZE - BITS);
    }

    /** Returns a number in which every bit depends on every bit of the argument. */
    private static long mix(long value) {
        long x = (value ^ value >>> 32) * SPREAD;
        x = (x ^ x >>> 29) * SPREAD;
        return x ^ x >>> 32;
    }
}
