package io.elastickv.embedded.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads what {@link ByteWriter} wrote. Every length is compared with what is left before anything is allocated, so the
 * memory taken is a small multiple of the input. What is read shares nothing with the input. Throws
 * {@link MalformedMessageException}. Not thread-safe.
 */
public final class ByteReader {

    private final ByteBuffer source;

    private ByteReader(ByteBuffer source) {
        this.source = source;
    }

    /** Reads a record that takes all of {@code bytes}; {@code what} names it in errors. */
    public static <T> T decode(String what, byte[] bytes, Function<ByteReader, T> fields) {
        return decode(what, ByteBuffer.wrap(bytes), fields);
    }

    /** Reads a record that takes all that remains of {@code bytes}. */
    public static <T> T decode(String what, ByteBuffer bytes, Function<ByteReader, T> fields) {
        T record = decodeNext(what, bytes, fields);
        if (bytes.hasRemaining()) {
            throw new MalformedMessageException(what + ": " + bytes.remaining() + " bytes too many");
        }
        return record;
    }

    /** Reads a record and leaves the position behind it: another record may follow, or fields of a later version. */
    public static <T> T decodeNext(String what, ByteBuffer bytes, Function<ByteReader, T> fields) {
        try {
            return fields.apply(new ByteReader(bytes));
        } catch (BufferUnderflowException e) {
            throw new MalformedMessageException(what + ": cut short", e);
        } catch (IllegalArgumentException e) {
            // Also what the record's constructor refuses.
            throw new MalformedMessageException(what + ": " + e.getMessage(), e);
        }
    }

    public boolean hasRemaining() {
        return source.hasRemaining();
    }

    /** Reads a byte that must be {@code known}. */
    public ByteReader expectVersion(int known) {
        getVersion(known, known);
        return this;
    }

    /** Reads a byte that must be one of these versions. */
    public int getVersion(int oldest, int newest) {
        int version = getByte();
        if (version < oldest || version > newest) {
            throw new MalformedMessageException(
                    "of version " + version + ", this library reads " + (oldest == newest ? "" : oldest + " to ")
                            + newest + ": run the same version of the library on all nodes");
        }
        return version;
    }

    /** Skips the next byte if there is one and it is {@code marker}; whether it did. */
    public boolean skipIf(byte marker) {
        boolean found = source.hasRemaining() && source.get(source.position()) == marker;
        if (found) {
            source.get();
        }
        return found;
    }

    /** Unsigned. */
    public int getByte() {
        return source.get() & 0xff;
    }

    public boolean getBoolean() {
        return atMost(getByte(), 1) == 1;
    }

    /** The element whose index is the next byte. */
    public <T> T getOneOf(List<T> byCode) {
        return byCode.get(atMost(getByte(), byCode.size() - 1));
    }

    /** Unsigned. */
    public int getShort() {
        return source.getShort() & 0xffff;
    }

    public int getInt() {
        return source.getInt();
    }

    public long getLong() {
        return source.getLong();
    }

    /** The shortest encoding only, so that equal contents have equal bytes. */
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

    /** A varint from 0 to {@code max}. */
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

    /** The number of elements that follow, a varint; each of them takes at least {@code minBytes} bytes. */
    public int getCount(int minBytes) {
        return atMost(getVarint(), source.remaining() / minBytes);
    }

    /** {@code count} elements, each of at least one byte. */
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

    /** All that is left. */
    public byte[] getRest() {
        return getRaw(source.remaining());
    }

    public byte[] getBytes(int maxLength) {
        return getRaw(getVarint(maxLength));
    }

    public String getUtf8() {
        return new String(getRaw(getShort()), UTF_8);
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
            throw new MalformedMessageException("cut short: " + length + " bytes do not fit in " + source.remaining());
        }
        return length;
    }

    private int atMost(long value, int max) {
        if (value < 0 || value > max) {
            throw new MalformedMessageException(
                    Long.toUnsignedString(value) + " before offset " + source.position() + ": must be at most " + max);
        }
        return (int) value;
    }
}
