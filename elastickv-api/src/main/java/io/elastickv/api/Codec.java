package io.elastickv.api;

/**
 * Turns objects into bytes and back; {@link Codecs} has common ones. Must be thread-safe, and for keys give equal
 * objects equal bytes.
 */
public interface Codec<T> {
    /** The bytes of {@code value}. */
    Bytes encode(T value);

    /** The object of {@code bytes}; throws any unchecked exception if they are none. */
    T decode(Bytes bytes);

    /** What it reads, for error messages. */
    default String typeName() {
        return getClass().getName();
    }
}
