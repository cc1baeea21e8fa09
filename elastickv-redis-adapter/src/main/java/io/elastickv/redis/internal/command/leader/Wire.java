package io.elastickv.redis.internal.command.leader;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The size limit, the error message and the compound fields of the requests and replies that adapters exchange. */
final class Wire {

    private Wire() {}

    /** Returns the encoded message, or null if the message exceeds the size of a value of the store. */
    static @Nullable Bytes encode(Writable message) {
        byte[] bytes = ByteWriter.encodeIfFits(message, Limits.MAX_VALUE_BYTES);
        return bytes == null ? null : UnsafeBytes.wrap(bytes);
    }

    /**
     * Decodes a message, and ignores any bytes that follow.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    static <T> T decode(Bytes bytes, Function<ByteReader, T> fields) {
        ByteBuffer source = ByteBuffer.wrap(UnsafeBytes.array(bytes));
        try {
            return fields.apply(ByteReader.from(source));
        } catch (BufferUnderflowException | MalformedMessageException e) {
            int offset = e instanceof BufferUnderflowException ? source.limit() : source.position();
            throw new IllegalArgumentException("a message between Redis adapters is malformed at byte " + offset);
        }
    }

    static void putLatin1(ByteWriter out, String text) {
        out.putBytes(text.getBytes(ISO_8859_1));
    }

    static void putArguments(ByteWriter out, byte[][] arguments) {
        out.putVarint(arguments.length);
        for (byte[] argument : arguments) {
            out.putBytes(argument);
        }
    }

    static byte[] getBytes(ByteReader in) {
        return in.getRaw(in.getLength());
    }

    static String getLatin1(ByteReader in) {
        return new String(getBytes(in), ISO_8859_1);
    }

    static byte[][] getArguments(ByteReader in) {
        byte[][] arguments = new byte[in.getLength()][];
        for (int i = 0; i < arguments.length; i++) {
            arguments[i] = getBytes(in);
        }
        return arguments;
    }
}
