package io.elastickv.embedded.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields that a {@link ByteWriter} wrote. Every length is checked against the remaining input before memory
 * is allocated, so decoding uses at most a small multiple of the input size. Decoded values are copies that share no
 * memory with the input. Invalid input causes a {@link MalformedMessageException}. Not thread-safe.
 */
public final class ByteReader {

    private final ByteBuffer source;

    private ByteReader(ByteBuffer source) {
        this.source = source;
    }

    /**
     * Returns a reader for a caller that reports malformed input with its own message. The reader advances the buffer's
     * position. If the input ends inside a number, the reader throws {@link BufferUnderflowException}.
     */
    public static ByteReader from(ByteBuffer source) {
        return new ByteReader(source);
    }

    /**
     * Decodes a record that occupies all of {@code bytes}. Error messages use {@code what} as the name of the record.
     */
    public static <T> T decode(String what, byte[] bytes, Function<ByteReader, T> fields) {
        return decode(what, ByteBuffer.wrap(bytes), fields);
    }

    /** Decodes a record that occupies all remaining bytes of the buffer. */
    public static <T> T decode(String what, ByteBuffer bytes, Function<ByteReader, T> fields) {
        T record = decodeNext(what, bytes, fields);
        if (bytes.hasRemaining()) {
            throw new MalformedMessageException(what + ": " + bytes.remaining() + " bytes too many");
        }
        return record;
    }

    /**
     * Decodes a record and leaves the buffer positioned after it. Another record, or fields added by a later version,
     * may follow.
     */
    public static <T> T decodeNext(String what, ByteBuffer bytes, Function<ByteReader, T> fields) {
        try {
            return fields.apply(new ByteReader(bytes));
        } catch (BufferUnderflowException e) {
            throw new MalformedMessageException(what + ": cut short", e);
        } catch (IllegalArgumentException e) {
            // This also covers values that the record's constructor rejects.
            throw new MalformedMessageException(what + ": " + e.getMessage(), e);
        }
    }

    public boolean hasRemaining() {
        return source.hasRemaining();
    }

    /** Reads a version byte and checks that it equals {@code known}. */
    public ByteReader expectVersion(int known) {
        getVersion(known, known);
        return this;
    }

    /** Reads a version byte and checks that it is between {@code oldest} and {@code newest}, inclusive. */
    public int getVersion(int oldest, int newest) {
        int version = getByte();
        if (version < oldest || version > newest) {
            throw new MalformedMessageException("of version " + version + ", but this library reads only version "
                    + (oldest == newest ? "" : oldest + " to ") + newest
                    + "; run the same version of the library on all nodes");
        }
        return version;
    }

    /** Skips the next byte if it exists and equals {@code marker}. Returns whether a byte was skipped. */
    public boolean skipIf(byte marker) {
        boolean found = source.hasRemaining() && source.get(source.position()) == marker;
        if (found) {
            source.get();
        }
        return found;
    }

    /** Reads an unsigned byte. */
    public int getByte() {
        return source.get() & 0xff;
    }

    public boolean getBoolean() {
        return atMost(getByte(), 1) == 1;
    }

    /** Reads a byte and returns the element of {@code byCode} at that index. */
    public <T> T getOneOf(List<T> byCode) {
        return byCode.get(atMost(getByte(), byCode.size() - 1));
    }

    /** Reads an unsigned two-byte integer. */
    public int getShort() {
        return source.getShort() & 0xffff;
    }

    public int getInt() {
        return source.getInt();
    }

    public long getLong() {
        return source.getLong();
    }

    /**
     * Reads an unsigned LEB128 integer. Only the shortest encoding is accepted, so that equal values always have equal
     * bytes.
     */
    public long getVarint() {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            int next = getByte();
            value |= (long) (next & 0x7f) << shift;
            if (next < 0x80) {
                if ((next == 0 && shift > 0) || (shift == 63 && next > 1)) {
                    break;
                }
                return value;
            }
        }
        throw new MalformedMessageException("malformed varint before offset " + source.position());
    }

    /** Reads a varint and checks that it is between 0 and {@code max}, inclusive. */
    public int getVarint(int max) {
        return atMost(getVarint(), max);
    }

    public long getNonNegative() {
        long value = getVarint();
        if (value < 0) {
            throw new MalformedMessageException("a number does not fit in 63 bits");
        }
        return value;
    }

    public long getZigzag() {
        long value = getVarint();
        return (value >>> 1) ^ -(value & 1);
    }

    /**
     * Reads an element count as a varint. Checks that the remaining input can hold that many elements of at least
     * {@code minBytes} bytes each.
     */
    public int getCount(int minBytes) {
        return atMost(getVarint(), source.remaining() / minBytes);
    }

    /**
     * Reads a length like {@code getCount(1)}, but accepts any varint of up to five bytes, even if a shorter encoding
     * exists. The formats of the Redis adapter allow such lengths.
     */
    public int getLength() {
        long value = 0;
        for (int shift = 0; shift < Integer.SIZE; shift += 7) {
            byte next = source.get();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return atMost(value, source.remaining());
            }
        }
        throw new MalformedMessageException("malformed varint before offset " + source.position());
    }

    /** Reads {@code count} elements, each of which must occupy at least one byte. */
    public <T> List<T> getList(int count, Supplier<T> read) {
        List<T> elements = new ArrayList<>(fitting(count));
        for (int i = 0; i < count; i++) {
            elements.add(read.get());
        }
        return elements;
    }

    public byte[] getRaw(int length) {
        byte[] value = new byte[fitting(length)];
        source.get(value);
        return value;
    }

    /** Reads all remaining bytes. */
    public byte[] getRest() {
        return getRaw(source.remaining());
    }

    public byte[] getBytes(int maxLength) {
        return getRaw(getVarint(maxLength));
    }

    public String getUtf8() {
        return new String(getRaw(getShort()), UTF_8);
    }

    public Map<String, String> getPairs() {
        Map<String, String> pairs = new TreeMap<>();
        for (int left = getCount(4); left > 0; left--) {
            pairs.put(getText(), getText());
        }
        return pairs;
    }

    public String getText() {
        int start = source.position();
        int length = getShort();
        source.position(start);
        try {
            return new DataInputStream(new ByteArrayInputStream(getRaw(Short.BYTES + length))).readUTF();
        } catch (IOException e) {
            throw new MalformedMessageException("a damaged text at offset " + start, e);
        }
    }

    public @Nullable String getOptionalText() {
        return getBoolean() ? getText() : null;
    }

    private int fitting(int length) {
        if (length < 0 || length > source.remaining()) {
            throw new MalformedMessageException(
                    "cut short: a field needs " + length + " bytes, but only " + source.remaining() + " bytes remain");
        }
        return length;
    }

    private int atMost(long value, int max) {
        if (value < 0 || value > max) {
            throw new MalformedMessageException("the number that ends before offset " + source.position() + " is "
                    + Long.toUnsignedString(value) + ", but must be at most " + max);
        }
        return (int) value;
    }
}
