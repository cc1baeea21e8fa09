package io.elastickv.redis.internal.data;

import java.nio.ByteBuffer;

/** Reads and writes the bits of a byte array. Bit 0 is the most significant bit of the first byte. */
final class Bits {

    private Bits() {}

    /** Returns a bit. The bits beyond the end of the array are 0. */
    static int get(byte[] bytes, long position) {
        return position >> 3 < bytes.length ? (bytes[(int) (position >> 3)] >> (7 - (int) (position & 7))) & 1 : 0;
    }

    /** Returns {@code width} bits as an unsigned number, most significant bit first. */
    static long read(byte[] bytes, long position, int width) {
        long value = 0;
        for (int i = 0; i < width; i++) {
            value = (value << 1) | get(bytes, position + i);
        }
        return value;
    }

    /** Stores the lowest {@code width} bits of a value. The array must be long enough. */
    static void write(byte[] bytes, long position, int width, long value) {
        for (int i = 0; i < width; i++) {
            long at = position + i;
            if (get(bytes, at) != ((value >>> (width - 1 - i)) & 1)) {
                bytes[(int) (at >> 3)] ^= (byte) (0x80 >> (int) (at & 7));
            }
        }
    }

    /** Counts the ones from position {@code from}, inclusive, to position {@code to}, exclusive. */
    static long count(byte[] bytes, long from, long to) {
        ByteBuffer words = ByteBuffer.wrap(bytes);
        long count = 0;
        long at = from;
        while (at < to) {
            if (startsWord(at, to)) {
                count += Long.bitCount(words.getLong((int) (at >> 3)));
                at += Long.SIZE;
            } else {
                count += get(bytes, at++);
            }
        }
        return count;
    }

    /** Returns the first position from {@code from}, inclusive, to {@code to}, exclusive, that has a bit, or -1. */
    static long find(byte[] bytes, int bit, long from, long to) {
        ByteBuffer words = ByteBuffer.wrap(bytes);
        long wordWithoutBit = bit == 0 ? -1 : 0;
        long at = from;
        while (at < to) {
            if (startsWord(at, to) && words.getLong((int) (at >> 3)) == wordWithoutBit) {
                at += Long.SIZE;
            } else if (get(bytes, at) == bit) {
                return at;
            } else {
                at++;
            }
        }
        return -1;
    }

    private static boolean startsWord(long at, long to) {
        return (at & 7) == 0 && to - at >= Long.SIZE;
    }
}
