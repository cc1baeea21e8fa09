package io.elastickv.api;

import java.util.Arrays;

/**
 * Builds the bytes of a key so that the bytes sort like the key. {@link OrderedReader} reads the bytes. The encoding of
 * numbers and byte strings follows three rules:
 *
 * <ul>
 *   <li>A smaller value has bytes that sort earlier.
 *   <li>The encoding of a value is never a prefix of the encoding of another value of the same type.
 *   <li>No byte is a brace, because braces could form a {@linkplain KeySlot hash tag} and put unrelated keys into one
 *       slot.
 * </ul>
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

    /**
     * Inverts a byte so that keys sort in descending order: 0 becomes 255, 1 becomes 254, and so on. The mapping skips
     * the two curly braces, which map to themselves, because a newly created brace could form a hash tag and change the
     * key's slot. Applying this method twice returns the original byte.
     */
    static int mirror(int b) {
        return MIRROR[b] & 0xff;
    }

    /** Switches between ascending and descending order for the values that follow. */
    void reverse() {
        descending = !descending;
    }

    /**
     * Writes the lowest {@code bits} bits of a number in groups of 7 bits, most significant group first. Each group
     * becomes one byte whose high bit is set.
     */
    void writeUnsigned(long value, int bits) {
        for (int shift = (bits - 1) / DIGIT_BITS * DIGIT_BITS; shift >= 0; shift -= DIGIT_BITS) {
            writeByte(DIGIT_MARK | ((int) (value >>> shift) & 0x7f));
        }
    }

    /**
     * Writes a signed number of {@code bits} bits as an unsigned offset from the smallest possible value. With 8 bits,
     * for example, -128 is written as 0.
     */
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
