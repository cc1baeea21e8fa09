package io.elastickv.api.internal.collection;

import java.util.Arrays;

/** Writes the fields that {@link Input} reads. */
final class Output {
    private byte[] bytes;
    private int length;

    Output(int capacity) {
        bytes = new byte[capacity];
    }

    /** Returns the number of bytes that {@link #number} writes for a value. */
    static int sizeOf(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    Output number(long value) {
        reserve(sizeOf(value));
        long rest = value;
        while (rest >= 0x80) {
            bytes[length++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[length++] = (byte) rest;
        return this;
    }

    /** Writes an array, preceded by its length. */
    Output array(byte[] array) {
        return number(array.length).raw(array);
    }

    Output raw(byte[] source) {
        return raw(source, 0, source.length);
    }

    Output raw(byte[] source, int from, int to) {
        reserve(to - from);
        System.arraycopy(source, from, bytes, length, to - from);
        length += to - from;
        return this;
    }

    private void reserve(int more) {
        if (more > bytes.length - length) {
            bytes = Arrays.copyOf(bytes, Math.max(length + more, 2 * length));
        }
    }

    /** Returns the written bytes. Nothing may be written afterwards. */
    byte[] toArray() {
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }
}
