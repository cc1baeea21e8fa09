package io.elastickv.api;

import java.util.Arrays;

/**
 * Builds the bytes of an order-preserving key. Numbers and byte strings are written so that a smaller value has smaller
 * bytes, no encoding is a prefix of another encoding of the same type, and no byte is a brace. A brace could form a
 * {@linkplain KeySlot hash tag} and put unrelated keys into one slot. {@link OrderedReader} reads the bytes.
 */
final class OrderedWriter {
    static final int DIGIT_BITS = 7;
    static final int DIGIT_MARK = 0x80;
    static final int TERMINATOR = 0x00;
    static final int LOW_ESCAPE = 0x01;
    static final int BRACE_ESCAPE = '|';

    private static final byte[] MIRROR = mirrorTable();

    private byte[] bytes = new byte[32];
    private int length;
    private boolean descending;

    private static byte[] mirrorTable() {
        byte[] table = new byte[256];
        int image = 255;
        for (int b = 0; b < 256; b++) {
            if (isBrace(image)) {
                image--;
            }
            table[b] = (byte) (isBrace(b) ? b : image--);
        }
        return table;
    }

    static boolean isBrace(int b) {
        return b == '{' || b == '}';
    }

    /** Reverses the order of the 254 byte values that are not braces. Mirroring twice restores the value. */
    static int mirror(int b) {
        return MIRROR[b] & 0xff;
    }

    /** Switches between ascending and descending order for the values that follow. */
    void reverse() {
        descending = !descending;
    }

    /** Writes the lowest {@code bits} bits of a number as big-endian digits of 7 bits, each with its high bit set. */
    void writeUnsigned(long value, int bits) {
        for (int shift = (bits - 1) / DIGIT_BITS * DIGIT_BITS; shift >= 0; shift -= DIGIT_BITS) {
            writeByte(DIGIT_MARK | ((int) (value >>> shift) & 0x7f));
        }
    }

    /** Writes a number that fits into {@code bits} bits as its distance from the smallest such number. */
    void writeSigned(long value, int bits) {
        writeUnsigned(value + (1L << (bits - 1)), bits);
    }

    /** Writes a byte string without a terminator. The escaped form contains neither the terminator nor a brace. */
    void writeEscaped(byte[] value) {
        for (byte b : value) {
            if (b == TERMINATOR || b == LOW_ESCAPE) {
                writeByte(LOW_ESCAPE);
                writeByte(b + 1);
            } else if (b >= '{' && b <= '}') {
                writeByte(BRACE_ESCAPE);
                writeByte(b - '{' + 1);
            } else {
                writeByte(b & 0xff);
            }
        }
    }

    void writeByte(int b) {
        if (length == bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * length);
        }
        bytes[length++] = (byte) (descending ? mirror(b) : b);
    }

    Bytes toBytes() {
        return Bytes.copyOf(bytes, 0, length);
    }
}
