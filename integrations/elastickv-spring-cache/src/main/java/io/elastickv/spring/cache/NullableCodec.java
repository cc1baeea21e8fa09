package io.elastickv.spring.cache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Adds a first byte that distinguishes a cached null from a value. No byte sequence can be reserved for null, because
 * the value codec may produce any sequence.
 */
record NullableCodec(Codec<Object> values) implements Codec<Optional<Object>> {
    private static final byte NULL = 0;
    private static final byte VALUE = 1;

    @Override
    public Bytes encode(Optional<Object> value) {
        byte[] body = value.map(values::encode).orElse(Bytes.empty()).toByteArray();
        return Bytes.copyOf(ByteBuffer.allocate(1 + body.length)
                .put(value.isPresent() ? VALUE : NULL)
                .put(body)
                .array());
    }

    @Override
    public Optional<Object> decode(Bytes bytes) {
        return switch (bytes.byteAt(0)) {
            case NULL -> Optional.empty();
            case VALUE -> Optional.of(values.decode(Bytes.copyOf(bytes.toByteArray(), 1, bytes.length() - 1)));
            default -> throw new IllegalArgumentException("The stored bytes are not a Spring cache entry.");
        };
    }

    @Override
    public String typeName() {
        return values.typeName();
    }
}
