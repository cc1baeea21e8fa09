package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import javax.cache.CacheException;

/**
 * Implements Java serialization for caches that have no codecs. This class sets no deserialization filter when it reads
 * stored bytes, so the JVM-wide serial filter applies.
 */
record SerialCodec<T>(Class<T> type, ClassLoader loader) implements Codec<T> {
    @Override
    public Bytes encode(T value) {
        Bytes bytes = encodeKey(value);
        try (var in = open(bytes)) {
            // Deserialize the bytes once to check that they are readable. The serial filter is disabled for this check,
            // which is safe because this process has just written the bytes. Applying this JVM's filter would prove
            // nothing, because the node that later reads the entry may have a different filter.
            in.setObjectInputFilter(info -> ObjectInputFilter.Status.ALLOWED);
            in.readObject();
        } catch (ClassNotFoundException e) {
            // Accept the value anyway. This cache manager's class loader cannot find the class, but the cache manager
            // that later reads the entry may use a class loader that can.
            return bytes;
        } catch (IOException e) {
            throw new CacheException(
                    "Cannot store a " + value.getClass().getName()
                            + " because it could not be deserialized. See the cause for details.",
                    e);
        }
        return bytes;
    }

    @Override
    public Bytes encodeKey(T value) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new SharingStrings(bytes)) {
            out.writeObject(value);
        } catch (IOException e) {
            throw new CacheException(
                    "Cannot serialize a " + value.getClass().getName()
                            + ". Make the class serializable or use a CodecConfiguration.",
                    e);
        }
        return Bytes.copyOf(bytes.toByteArray());
    }

    @Override
    public T decode(Bytes bytes) {
        try (var in = open(bytes)) {
            return type.cast(in.readObject());
        } catch (InvalidClassException | ClassNotFoundException e) {
            throw new CacheException(
                    "Cannot deserialize a cache entry. Its class is missing, has changed"
                            + " or is rejected by the serial filter.",
                    e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ObjectInputStream open(Bytes bytes) throws IOException {
        return new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())) {
            @Override
            protected Class<?> resolveClass(ObjectStreamClass description) throws IOException, ClassNotFoundException {
                try {
                    return Class.forName(description.getName(), false, loader);
                } catch (ClassNotFoundException e) {
                    return super.resolveClass(description);
                }
            }
        };
    }

    @Override
    public String typeName() {
        return type.getName();
    }

    /**
     * An object stream that gives equal cache keys the same bytes. Java serialization writes the second occurrence of
     * an instance as a back reference. A key that contains one string twice would therefore differ from a key that
     * contains two equal strings. To prevent that, this stream treats equal strings, longs, integers and UUIDs as the
     * same instance.
     */
    private static final class SharingStrings extends ObjectOutputStream {
        private final Map<Object, Object> seen = new HashMap<>();

        SharingStrings(ByteArrayOutputStream bytes) throws IOException {
            super(bytes);
            enableReplaceObject(true);
        }

        @Override
        protected Object replaceObject(Object object) {
            boolean shared = object instanceof String
                    || object instanceof Long
                    || object instanceof Integer
                    || object instanceof UUID;
            return shared ? seen.computeIfAbsent(object, first -> first) : object;
        }
    }
}
