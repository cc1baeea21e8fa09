package io.elastickv.api;

import static io.elastickv.api.OrderedWriter.BRACE_ESCAPE;
import static io.elastickv.api.OrderedWriter.DIGIT_BITS;
import static io.elastickv.api.OrderedWriter.DIGIT_MARK;
import static io.elastickv.api.OrderedWriter.LOW_ESCAPE;
import static io.elastickv.api.OrderedWriter.TERMINATOR;

import java.io.ByteArrayOutputStream;

/** Reads the bytes that {@link OrderedWriter} writes, and rejects all other bytes. */
final class OrderedReader {
    private final byte[] bytes;
    private final String typeName;
    private int position;
    private boolean descending;

    OrderedReader(Bytes bytes, String typeName) {
        this.bytes = bytes.array;
        this.typeName = typeName;
    }

    /** Switches between ascending and descending order for the values that follow. */
    void reverse() {
        descending = !descending;
    }

    long readUnsigned(int bits) {
        long value = 0;
        for (int shift = (bits - 1) / DIGIT_BITS * DIGIT_BITS; shift >= 0; shift -= DIGIT_BITS) {
            int digit = readByte() - DIGIT_MARK;
            if (digit < 0 || digit >= 1 << Math.min(DIGIT_BITS, bits - shift)) {
                throw malformed("a number contains an invalid byte");
            }
            value |= (long) digit << shift;
        }
        return value;
    }

    long readSigned(int bits) {
        return readUnsigned(bits) - (1L << (bits - 1));
    }

    /**
     * Reads an escaped byte string. If {@code terminated} is true, the string ends at a terminator byte. If
     * {@code terminated} is false, the string extends to the end of the input.
     */
    Bytes readEscaped(boolean terminated) {
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        while (terminated || position < bytes.length) {
            int b = readByte();
            if (b == TERMINATOR && terminated) {
                break;
            } else if (b == TERMINATOR || OrderedWriter.isBrace(b)) {
                throw malformed("a zero byte or a brace is not escaped");
            } else if (b == LOW_ESCAPE) {
                value.write(readEscapeIndex(2));
            } else if (b == BRACE_ESCAPE) {
                value.write('{' + readEscapeIndex(3));
            } else {
                value.write(b);
            }
        }
        return new Bytes(value.toByteArray());
    }

    private int readEscapeIndex(int count) {
        int index = readByte() - 1;
        if (index < 0 || index >= count) {
            throw malformed("an escape sequence is invalid");
        }
        return index;
    }

    int readByte() {
        if (position == bytes.length) {
            throw malformed("the bytes end too early");
        }
        int b = bytes[position++] & 0xff;
        return descending ? OrderedWriter.mirror(b) : b;
    }

    void expectEnd() {
        if (position < bytes.length) {
            throw malformed("more bytes follow the value");
        }
    }

    IllegalArgumentException malformed(String problem) {
        return new IllegalArgumentException("Cannot decode " + bytes.length + " bytes as an ordered " + typeName + ": "
                + problem + ". Check that the same codec wrote the bytes.");
    }
}
