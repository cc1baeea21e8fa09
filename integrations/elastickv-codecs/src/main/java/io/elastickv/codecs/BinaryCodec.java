package io.elastickv.codecs;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import java.util.function.Function;

/**
 * A codec for a binary format. After encoding a value, the codec checks that the bytes can be decoded, and rejects the
 * value if they cannot.
 *
 * <p>An encoded key may contain braces by chance. The bytes between the braces then act as a hash tag, which alone
 * determines the key's slot. If many keys end up in one slot for that reason, the codec logs a warning.
 */
final class BinaryCodec<T> implements Codec<T> {
    private final String typeName;
    private final Function<T, byte[]> writer;
    private final Function<byte[], T> reader;
    private final HashTagWarning warning;

    BinaryCodec(String typeName, Function<T, byte[]> writer, Function<byte[], T> reader) {
        this.typeName = typeName;
        this.writer = writer;
        this.reader = reader;
        this.warning = new HashTagWarning(typeName, "Codecs.withoutHashTag");
    }

    @Override
    public Bytes encode(T value) {
        byte[] bytes = writer.apply(value);
        Bytes encoded = Bytes.copyOf(bytes);
        try {
            var _ = reader.apply(bytes);
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    "Cannot store this " + typeName + " because it could not be read back. See the cause for details.",
                    e);
        }
        return encoded;
    }

    /**
     * Encodes a key. Unlike a value, a key is not checked for being decodable. An entry may already be stored under an
     * undecodable key, and rejecting the key would make that entry unreachable.
     */
    @Override
    public Bytes encodeKey(T key) {
        byte[] bytes = writer.apply(key);
        warning.checkBinary(bytes);
        return Bytes.copyOf(bytes);
    }

    @Override
    public T decode(Bytes bytes) {
        return reader.apply(bytes.toByteArray());
    }

    @Override
    public String typeName() {
        return typeName;
    }
}
