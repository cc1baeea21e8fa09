package io.elastickv.embedded.internal.codec;

/**
 * Reads and writes the varints of {@link ByteWriter} directly in an array, for code that searches or changes a page in
 * place. A varint is an unsigned LEB128 integer, which has seven bits in each byte, the lowest bits first.
 */
public final class Varints {

    /** The length of the longest varint. */
    public static final int MAX_BYTES = 10;

    private Varints() {}

    /** Returns the number of bytes that {@link #put} writes for a value. */
    public static int sizeOf(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    /** Writes a value at an offset, and returns the offset after the last written byte. */
    public static int put(byte[] bytes, int offset, long value) {
        int at = offset;
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            bytes[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[at] = (byte) rest;
        return at + 1;
    }

    /** Returns the value at an offset, or -1 if the varint is incomplete or longer than 63 bits. */
    public static long get(byte[] bytes, int offset) {
        long value = 0;
        for (int at = offset, shift = 0; shift < 63 && at < bytes.length; shift += 7) {
            byte next = bytes[at++];
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
        return -1;
    }

    /** Returns the offset after the varint that starts at {@code offset}. The varint must be complete. */
    public static int end(byte[] bytes, int offset) {
        int at = offset;
        while (bytes[at] < 0) {
            at++;
        }
        return at + 1;
    }
}
