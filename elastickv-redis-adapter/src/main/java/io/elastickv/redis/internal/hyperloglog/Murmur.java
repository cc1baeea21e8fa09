package io.elastickv.redis.internal.hyperloglog;

/** Computes Austin Appleby's hash function MurmurHash64A, with the seed that Redis uses for HyperLogLog. */
final class Murmur {

    private static final long SEED = 0xadc83b19L;
    private static final long MULTIPLIER = 0xc6a4a7935bd1e995L;

    private Murmur() {}

    static long hash(byte[] data) {
        long hash = SEED ^ (data.length * MULTIPLIER);
        for (int from = 0; from < data.length; from += Long.BYTES) {
            int length = Math.min(Long.BYTES, data.length - from);
            long word = littleEndian(data, from, length);
            hash ^= length == Long.BYTES ? fold(word * MULTIPLIER) * MULTIPLIER : word;
            hash *= MULTIPLIER;
        }
        return fold(fold(hash) * MULTIPLIER);
    }

    private static long fold(long value) {
        return value ^ (value >>> 47);
    }

    static long littleEndian(byte[] data, int from, int length) {
        long word = 0;
        for (int i = 0; i < length; i++) {
            word |= (data[from + i] & 0xffL) << (Byte.SIZE * i);
        }
        return word;
    }
}
