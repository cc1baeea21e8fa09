package io.elastickv.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ServiceLoader;
import java.util.function.Function;

/** Common {@link Codec}s. */
public final class Codecs {
    /** What {@link #json} looks for with {@link ServiceLoader}. */
    public interface JsonProvider {
        /** A codec of that class. */
        <T> Codec<T> codec(Class<T> type);
    }

    private Codecs() {}

    /** Text, as Redis clients write it. */
    public static Codec<String> utf8() {
        return of("String", Bytes::utf8, Codecs::strictUtf8);
    }

    /** Decimal text, which {@link KeyValueStore#increment} understands. */
    public static Codec<Long> int64() {
        return of("Long", number -> Bytes.utf8(number.toString()), bytes -> Long.valueOf(bytes.toUtf8()));
    }

    /** The bytes themselves. */
    public static Codec<Bytes> bytes() {
        return of("Bytes", bytes -> bytes, bytes -> bytes);
    }

    /**
     * JSON of a record or a bean, without annotations.
     *
     * @throws IllegalStateException if the module elastickv-codecs is missing
     */
    public static <T> Codec<T> json(Class<T> type) {
        return ServiceLoader.load(JsonProvider.class, Codecs.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("Codecs.json needs io.elastickv:elastickv-codecs"))
                .codec(type);
    }

    /** A codec of two functions. */
    public static <T> Codec<T> of(String typeName, Function<T, Bytes> encoder, Function<Bytes, T> decoder) {
        return new OfFunctions<>(typeName, encoder, decoder);
    }

    private record OfFunctions<T>(String typeName, Function<T, Bytes> encoder, Function<Bytes, T> decoder)
            implements Codec<T> {
        @Override
        public Bytes encode(T value) {
            return encoder.apply(value);
        }

        @Override
        public T decode(Bytes bytes) {
            return decoder.apply(bytes);
        }
    }

    private static String strictUtf8(Bytes bytes) {
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes.array)).toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("not UTF-8", e);
        }
    }
}
