package io.elastickv.api;

/**
 * Converts objects to bytes and back. A {@link DistributedMap} uses a key codec and a value codec. The class
 * {@link Codecs} provides the common codecs, and can also create a codec from two functions:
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
     * Encodes an object that is used as a key. The result must equal the result of {@link #encode}, and the default
     * implementation simply calls {@code encode}.
     *
     * <p>Override this method to apply different checks to keys than to values. For example, a codec can warn if braces
     * in a key form a {@linkplain KeySlot hash tag} by accident.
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
     * Returns whether encoded keys sort like the keys themselves when their bytes are compared as unsigned numbers.
     * Range queries need such a codec. {@link OrderedCodecs} provides order-preserving codecs for common key types.
     *
     * @return {@code true} if a smaller key always has smaller bytes; by default, {@code false}
     */
    default boolean preservesOrder() {
        return false;
    }

    /**
     * Encodes the first components of a composite key, for use as a search prefix. A key that starts with these
     * components has an encoding that starts with the returned bytes. The encoding of any other key does not. The
     * codecs of {@link OrderedCodecs#record(Class) records} and {@link OrderedCodecs#tuple tuples} implement this
     * method.
     *
     * @param components the values of the first components, in order
     * @return the common prefix of all keys that start with these components
     * @throws IllegalArgumentException if there are too many components, or a component has the wrong type
     * @throws UnsupportedOperationException if the keys of this codec do not consist of components; the default
     *     implementation always throws this exception
     */
    default Bytes encodePrefix(Object... components) {
        throw new UnsupportedOperationException("The codec for " + typeName()
                + " cannot encode the first components of a key as a prefix, because its keys have no"
                + " components. Use OrderedCodecs.record or OrderedCodecs.tuple.");
    }

    /**
     * Returns the bytes with which {@link KeyRange#startingWith} searches for string keys or byte keys. For example, if
     * {@code start} is "ab", the encodings of "ab" and "abc" must begin with the returned bytes. The encoding of a key
     * that does not begin with "ab" must not begin with these bytes.
     *
     * <p>The default implementation calls {@link #encode}. If {@code encode} appends an end marker, such as a
     * terminator byte, override this method to omit the marker.
     *
     * @param start the beginning of a key
     * @return the common prefix of all keys that begin with {@code start}
     */
    default Bytes encodeStart(T start) {
        return encode(start);
    }

    /**
     * Returns the name of the decoded type for use in error messages.
     *
     * @return the type name; by default, the class name of this codec
     */
    default String typeName() {
        return getClass().getName();
    }
}
