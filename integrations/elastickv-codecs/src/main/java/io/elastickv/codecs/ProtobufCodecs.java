package io.elastickv.codecs;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Messages of Protobuf, which the application adds to its dependencies. */
public final class ProtobufCodecs {
    private ProtobufCodecs() {}
    /** A thread-safe codec of the type of {@code prototype}, such as {@code User.getDefaultInstance()}. */
    public static <T extends MessageLite> Codec<T> of(T prototype) {
        @SuppressWarnings("unchecked") // The parser of a message gives messages of its type.
        Parser<T> parser = (Parser<T>) prototype.getParserForType();
        return Codecs.of(prototype.getClass().getName(), ProtobufCodecs::encode, bytes -> {
            try {
                return parser.parseFrom(bytes.toByteArray());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static Bytes encode(MessageLite message) {
        byte[] bytes = new byte[message.getSerializedSize()];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.useDeterministicSerialization();
        try {
            message.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Bytes.copyOf(bytes);
    }
}
