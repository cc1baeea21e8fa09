package io.elastickv.codecs;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.elastickv.api.Codec;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Creates thread-safe codecs for Protobuf messages. The application must add {@code com.google.protobuf:protobuf-java}
 * to its dependencies.
 *
 * <pre>{@code
 * Codec<User> users = ProtobufCodecs.of(User.getDefaultInstance());
 * }</pre>
 *
 * <p>After encoding a value, the codec parses the bytes as a check, and throws {@link IllegalArgumentException} if they
 * cannot be read back.
 *
 * <p>To use a Protobuf codec for the keys of a new map, wrap the codec in
 * {@link io.elastickv.api.Codecs#withoutHashTag}. Protobuf bytes can contain braces by chance. Without the wrapper,
 * only the bytes between the braces (the hash tag) determine the key's slot. Many keys can then end up in one slot.
 */
public final class ProtobufCodecs {
    private ProtobufCodecs() {}
    /**
     * Returns a codec for one message type.
     *
     * @param <T> the message type
     * @param prototype any message of the type, such as {@code User.getDefaultInstance()}
     * @return a Protobuf codec
     */
    public static <T extends MessageLite> Codec<T> of(T prototype) {
        @SuppressWarnings("unchecked") // The parser of a message returns messages of the same type.
        Parser<T> parser = (Parser<T>) prototype.getParserForType();
        return new BinaryCodec<T>(prototype.getClass().getName(), ProtobufCodecs::encode, bytes -> {
            try {
                return parser.parseFrom(bytes);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static byte[] encode(MessageLite message) {
        byte[] bytes = new byte[message.getSerializedSize()];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.useDeterministicSerialization();
        try {
            message.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes;
    }
}
