package io.elastickv.lua.internal.vm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;

/** Builds a Lua string and reports the memory of the growing string to the meter. */
public final class TextBuffer {

    private final Meter meter;
    private byte[] bytes = new byte[64];
    private int length;

    /** Creates an empty buffer. */
    public TextBuffer(Meter meter) {
        this.meter = meter;
        meter.allocate(bytes.length);
    }

    /** Returns the number of bytes in the buffer. */
    public int length() {
        return length;
    }

    /** Appends the low eight bits of {@code value}. */
    public TextBuffer append(int value) {
        makeRoom(1);
        bytes[length++] = (byte) value;
        return this;
    }

    /** Appends a Lua string. */
    public TextBuffer append(String text) {
        return append(text, 0, text.length());
    }

    /** Appends the part of a Lua string from index {@code from} up to, but not including, index {@code to}. */
    @SuppressWarnings("deprecation") // The method copies the low byte of each character, which is a Lua string's byte.
    public TextBuffer append(String text, int from, int to) {
        makeRoom(to - from);
        text.getBytes(from, to, bytes, length);
        length += to - from;
        return this;
    }

    /** Appends the low {@code size} bytes of an integer. Bytes beyond the eighth are zero. */
    public TextBuffer appendInteger(long value, int size, boolean bigEndian) {
        for (int i = 0; i < size; i++) {
            int position = bigEndian ? size - 1 - i : i;
            append(position < 8 ? (int) (value >>> (8 * position)) : 0);
        }
        return this;
    }

    private void makeRoom(int more) {
        meter.scan(more);
        long needed = (long) length + more;
        if (needed > bytes.length) {
            long capacity = Math.max(needed, bytes.length + (long) bytes.length / 2);
            meter.allocate(capacity);
            meter.free(bytes.length);
            bytes = Arrays.copyOf(bytes, (int) capacity);
        }
    }

    /** Returns the string. The buffer must not be used afterwards. */
    public String finish() {
        meter.allocateString(length);
        meter.free(bytes.length);
        return new String(bytes, 0, length, ISO_8859_1);
    }
}
