package io.elastickv.embedded.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the fields of a record, or only counts their bytes. A counting pass before the writing pass gives the exact
 * array size, so large values are copied only once. Fixed-width integers are big-endian. Not thread-safe.
 */
public final class ByteWriter {

    /** The buffer to write to, or null during a counting pass. */
    private final @Nullable ByteBuffer target;

    private long counted;

    private ByteWriter(@Nullable ByteBuffer target) {
        this.target = target;
    }

    /** Returns a writer that writes at the current position of a big-endian buffer. */
    public static ByteWriter into(ByteBuffer target) {
        return new ByteWriter(target);
    }

    /** Returns the encoded size of {@code record} in bytes. */
    public static int sizeOf(Writable record) {
        return Math.toIntExact(count(record));
    }

    private static long count(Writable record) {
        ByteWriter counter = new ByteWriter(null);
        record.writeTo(counter);
        return counter.counted;
    }

    /** Encodes {@code record} into a new array, which the caller owns. */
    public static byte[] encode(Writable record) {
        return fill(new byte[sizeOf(record)], record);
    }

    /** Encodes {@code record} into a new array, or returns null if the record needs more than {@code maxBytes}. */
    public static byte @Nullable [] encodeIfFits(Writable record, int maxBytes) {
        long size = count(record);
        return size > maxBytes ? null : fill(new byte[(int) size], record);
    }

    private static byte[] fill(byte[] bytes, Writable record) {
        ByteBuffer target = ByteBuffer.wrap(bytes);
        record.writeTo(into(target));
        if (target.hasRemaining()) {
            throw new IllegalStateException(
                    "the record wrote " + target.position() + " bytes, but its counting pass gave " + bytes.length);
        }
        return bytes;
    }

    public ByteWriter put(Writable record) {
        record.writeTo(this);
        return this;
    }

    public ByteWriter putByte(int value) {
        if (target == null) {
            counted += 1;
        } else {
            target.put((byte) value);
        }
        return this;
    }

    /** Writes the byte that tells the decoder which type of record follows. */
    public void putType(int code) {
        putByte(code);
    }

    public ByteWriter putBoolean(boolean value) {
        return putByte(value ? 1 : 0);
    }

    /** Writes an unsigned two-byte integer. */
    public ByteWriter putShort(int value) {
        if (value >>> Short.SIZE != 0) {
            throw new IllegalArgumentException(value + " does not fit into two bytes");
        }
        return putByte(value >>> Byte.SIZE).putByte(value);
    }

    public ByteWriter putInt(int value) {
        if (target == null) {
            counted += Integer.BYTES;
        } else {
            target.putInt(value);
        }
        return this;
    }

    public ByteWriter putLong(long value) {
        if (target == null) {
            counted += Long.BYTES;
        } else {
            target.putLong(value);
        }
        return this;
    }

    /** Writes the value as an unsigned LEB128 integer, which takes at most ten bytes. */
    public ByteWriter putVarint(long value) {
        if (target == null) {
            counted += Varints.sizeOf(value);
            return this;
        }
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            target.put((byte) (rest | 0x80));
            rest >>>= 7;
        }
        target.put((byte) rest);
        return this;
    }

    /** Writes a varint, and throws if the value is negative. */
    public ByteWriter putNonNegative(long value) {
        if (value < 0) {
            throw new IllegalArgumentException(value + " is negative");
        }
        return putVarint(value);
    }

    /** Writes a varint in zigzag encoding, which keeps small negative numbers short. */
    public ByteWriter putZigzag(long value) {
        return putVarint((value << 1) ^ (value >> 63));
    }

    /** Writes the bytes without a length prefix. */
    public ByteWriter putRaw(byte[] value) {
        if (target == null) {
            counted += value.length;
        } else {
            target.put(value);
        }
        return this;
    }

    /** Writes the buffer's remaining bytes without a length prefix. The position of {@code value} does not change. */
    public ByteWriter putRaw(ByteBuffer value) {
        if (target == null) {
            counted += value.remaining();
        } else {
            target.put(value.duplicate());
        }
        return this;
    }

    /** Writes the length as a varint, followed by the bytes. */
    public ByteWriter putBytes(byte[] value) {
        return putVarint(value.length).putRaw(value);
    }

    /** Writes a two-byte length, followed by the text in UTF-8. */
    public ByteWriter putUtf8(String text) {
        byte[] utf8 = text.getBytes(UTF_8);
        return putShort(utf8.length).putRaw(utf8);
    }

    /** Writes a two-byte length, followed by the text in modified UTF-8, like {@link DataOutputStream#writeUTF}. */
    public ByteWriter putText(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(Short.BYTES + text.length());
        try {
            new DataOutputStream(bytes).writeUTF(text);
        } catch (IOException e) {
            throw new IllegalArgumentException("a text of " + text.length() + " characters is too long", e);
        }
        return putRaw(bytes.toByteArray());
    }

    /** Writes the number of pairs, followed by each name and value as texts. */
    public ByteWriter putPairs(Map<String, String> pairs) {
        putVarint(pairs.size());
        pairs.forEach((name, value) -> putText(name).putText(value));
        return this;
    }

    /** Writes a presence flag, followed by the text if it is not null. */
    public ByteWriter putOptionalText(@Nullable String text) {
        return text == null ? putBoolean(false) : putBoolean(true).putText(text);
    }

    /** Writes each element with {@code write}. The number of elements is not written. */
    public <T> ByteWriter putEach(Iterable<T> elements, Consumer<T> write) {
        elements.forEach(write);
        return this;
    }
}
