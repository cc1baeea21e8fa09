package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the fields of the requests and replies that adapters exchange. A length or a count is a
 * variable-length integer with 7 bits in each byte, lowest bits first.
 */
final class Wire {

    private Wire() {}

    /**
     * Returns the bytes that {@code fields} writes, or null if they exceed the size of a value of the store.
     * {@code fields} may be called twice.
     */
    static @Nullable Bytes encode(Consumer<Out> fields) {
        Out out = new Out(new byte[128]);
        fields.accept(out);
        if (out.size > Limits.MAX_VALUE_BYTES) {
            return null;
        }
        if (out.size > out.buffer.length) {
            out = new Out(new byte[(int) out.size]);
            fields.accept(out);
            return UnsafeBytes.wrap(out.buffer);
        }
        return UnsafeBytes.wrap(Arrays.copyOf(out.buffer, (int) out.size));
    }

    /**
     * A growing buffer. Once a message is large, the buffer only measures it, because growing would need several
     * copies.
     */
    static final class Out {
        private static final int MAX_GROWN_BYTES = 256 << 10;

        private byte[] buffer;
        private long size;

        private Out(byte[] buffer) {
            this.buffer = buffer;
        }

        /** Counts bytes, and returns whether they fit at the end of the buffer. */
        private boolean advance(int bytes) {
            size += bytes;
            if (size > buffer.length && size <= MAX_GROWN_BYTES) {
                buffer = Arrays.copyOf(buffer, Math.max(2 * buffer.length, (int) size + 64));
            }
            return size <= buffer.length;
        }

        void writeByte(int value) {
            if (advance(1)) {
                buffer[(int) size - 1] = (byte) value;
            }
        }

        void writeBoolean(boolean value) {
            writeByte(value ? 1 : 0);
        }

        void writeInt(int value) {
            int rest = value;
            for (; rest >= 0x80; rest >>>= 7) {
                writeByte(rest | 0x80);
            }
            writeByte(rest);
        }

        void writeLong(long value) {
            for (int shift = 56; shift >= 0; shift -= 8) {
                writeByte((int) (value >>> shift));
            }
        }

        void writeBytes(byte[] bytes) {
            writeInt(bytes.length);
            if (advance(bytes.length)) {
                System.arraycopy(bytes, 0, buffer, (int) size - bytes.length, bytes.length);
            }
        }

        void writeText(String latin1) {
            writeBytes(latin1.getBytes(ISO_8859_1));
        }

        void writeArguments(byte[][] arguments) {
            writeInt(arguments.length);
            for (byte[] argument : arguments) {
                writeBytes(argument);
            }
        }
    }

    /** Reads fields. Every method throws {@link IllegalArgumentException} if the bytes are malformed. */
    static final class In {
        private final byte[] bytes;
        private int position;

        In(Bytes bytes) {
            this.bytes = UnsafeBytes.array(bytes);
        }

        boolean hasMore() {
            return position < bytes.length;
        }

        byte readByte() {
            if (position == bytes.length) {
                throw malformed();
            }
            return bytes[position++];
        }

        boolean readBoolean() {
            return readByte() != 0;
        }

        /** Reads the number of the items that follow. Each item takes at least one byte, which bounds the number. */
        int readCount() {
            long count = 0;
            for (int shift = 0; shift < Integer.SIZE; shift += 7) {
                byte next = readByte();
                count |= (next & 0x7fL) << shift;
                if (next >= 0) {
                    if (count > bytes.length - position) {
                        break;
                    }
                    return (int) count;
                }
            }
            throw malformed();
        }

        long readLong() {
            long value = 0;
            for (int i = 0; i < Long.BYTES; i++) {
                value = value << 8 | (readByte() & 0xff);
            }
            return value;
        }

        byte[] readBytes() {
            int length = readCount();
            position += length;
            return Arrays.copyOfRange(bytes, position - length, position);
        }

        String readText() {
            return new String(readBytes(), ISO_8859_1);
        }

        byte[][] readArguments() {
            byte[][] arguments = new byte[readCount()][];
            for (int i = 0; i < arguments.length; i++) {
                arguments[i] = readBytes();
            }
            return arguments;
        }

        IllegalArgumentException malformed() {
            return new IllegalArgumentException("a message between Redis adapters is malformed at byte " + position);
        }
    }
}
