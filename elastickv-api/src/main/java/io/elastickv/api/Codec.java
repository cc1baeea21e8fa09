package io.elastickv.api;

/**
 * Converts objects to bytes and back. A {@link DistributedMap} uses one codec for its keys and another for its values.
 * {@link Codecs} provides the common codecs and creates a codec from two functions:
 *
 * <pre>{@code
 * Codec<UUID> ids = Codecs.of("UUID", id -> Bytes.utf8(id.toString()), bytes -> UUID.fromString(bytes.toUtf8()));
 * }</pre>
 *
 * <p>Implementations must be thread-safe. Keys are compared by their bytes, so a codec for keys must encode equal
 * objects to equal bytes.
 *
 * @param <T> the type of the objects
 */
public interface Codec<T> {
    /**
     * Encodes an object.
     *
     * @param value the object to encode
     * @return the bytes to store
     * @throws RuntimeException if this codec cannot store the object
     */
    Bytes encode(T value);

    /**
     * Encodes an object that is used as a key. The bytes must be the same as those of {@link #encode}, which the
     * default implementation calls. A codec overrides this method to check keys differently from values, for example to
     * warn about an accidental {@linkplain KeySlot hash tag}.
     *
     * @param key the key to encode
     * @return the bytes of the key
     * @throws RuntimeException if this codec cannot store the key
     */
    default Bytes encodeKey(T key) {
        return encode(key);
    }

    /**
     * Decodes an object.
     *
     * @param bytes the stored bytes
     * @return the object, never null
     * @throws RuntimeException if the bytes are not a valid encoding
     */
    T decode(Bytes bytes);

    /**
     * Returns the name of the decoded type for use in error messages.
     *
     * @return the type name; by default, the class name of this codec
     */
    default String typeName() {
        return getClass().getName();
    }
}
