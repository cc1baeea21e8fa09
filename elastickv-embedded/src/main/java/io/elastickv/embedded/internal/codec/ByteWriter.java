package io.elastickv.embedded.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the fields of a record, or only counts their bytes. Counting first gives an array of the exact size, so large
 * values are copied once. Fixed integers are big-endian. Not thread-safe.
 */
public final class ByteWriter {

    /** Null while counting. */
    private final @Nullable ByteBuffer target;

    private long counted;

    private ByteWriter(@Nullable ByteBuffer target) {
        this.target = target;
    }

    /** A writer at the position of a big-endian buffer. */
    public static ByteWriter into(ByteBuffer target) {
        return new ByteWriter(target);
    }

    /** How many bytes {@code record} takes. */
    public static int sizeOf(Writable record) {
        ByteWriter counter = new ByteWriter(null);
        record.writeTo(counter);
        return Math.toIntExact(counter.counted);
    }

    /** The bytes of {@code record}; the array passes to the caller. */
    public static byte[] encode(Writable record) {
        byte[] bytes = new byte[sizeOf(record)];
        ByteBuffer target = ByteBuffer.wrap(bytes);
        record.writeTo(into(target));
        if (target.hasRemaining()) {
            throw new IllegalStateException("wrote " + target.position() + " bytes, counted " + bytes.length);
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

    public ByteWriter putBoolean(boolean value) {
        return putByte(value ? 1 : 0);
    }

    /** Two bytes, unsigned. */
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

    /** LEB128 of the unsigned value: at most ten bytes. */
    public ByteWriter putVarint(long value) {
        if (target == null) {
            counted += (63 - Long.numberOfLeadingZeros(value | 1)) / 7 + 1;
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

    /** A varint that must not be negative. */
    public ByteWriter putNonNegative(long value) {
        if (value < 0) {
            throw new IllegalArgumentException(value + " is negative");
        }
        return putVarint(value);
    }

    /** A varint in zigzag encoding, which keeps small negative numbers short. */
    public ByteWriter putZigzag(long value) {
        return putVarint((value << 1) ^ (value >> 63));
    }

    /** The bytes without their length. */
    public ByteWriter putRaw(byte[] value) {
        if (target == null) {
            counted += value.length;
        } else {
            target.put(value);
        }
        return this;
    }

    /** The remaining bytes without their length; the position of {@code value} stays. */
    public ByteWriter putRaw(ByteBuffer value) {
        if (target == null) {
            counted += value.remaining();
        } else {
            target.put(value.duplicate());
        }
        return this;
    }

    /** The length as a varint, then the bytes. */
    public ByteWriter putBytes(byte[] value) {
        return putVarint(value.length).putRaw(value);
    }

    /** The length in two bytes, then UTF-8. */
    public ByteWriter putUtf8(String text) {
        byte[] utf8 = text.getBytes(UTF_8);
        return putShort(utf8.length).putRaw(utf8);
    }

    /** The length in two bytes, then modified UTF-8, as {@link DataOutputStream#writeUTF} has it. */
    public ByteWriter putText(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(Short.BYTES + text.length());
        try {
            new DataOutputStream(bytes).writeUTF(text);
        } catch (IOException e) {
            throw new IllegalArgumentException("a text of " + text.length() + " characters is too long", e);
        }
        return putRaw(bytes.toByteArray());
    }

    /** Whether there is a text, then the text. */
    public ByteWriter putOptionalText(@Nullable String text) {
        return text == null ? putBoolean(false) : putBoolean(true).putText(text);
    }

    /** Each element as {@code write} writes it, without their number. */
    public <T> ByteWriter putEach(Iterable<T> elements, Consumer<T> write) {
        elements.forEach(write);
        return this;
    }
}
