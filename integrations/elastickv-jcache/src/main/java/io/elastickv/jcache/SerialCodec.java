package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import javax.cache.CacheException;

/** Java serialization, for caches without codecs. Its streams set no filter, so that the JVM's applies. */
record SerialCodec<T>(Class<T> type, ClassLoader loader) implements Codec<T> {
    @Override
    public Bytes encode(T value) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new SharingStrings(bytes)) {
            out.writeObject(value);
        } catch (IOException e) {
            throw new CacheException("cannot serialize a " + value.getClass().getName(), e);
        }
        return Bytes.copyOf(bytes.toByteArray());
    }

    @Override
    public T decode(Bytes bytes) {
        try (var in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())) {
            @Override
            protected Class<?> resolveClass(ObjectStreamClass description) throws IOException, ClassNotFoundException {
                try {
                    return Class.forName(description.getName(), false, loader);
                } catch (ClassNotFoundException e) {
                    return super.resolveClass(description);
                }
            }
        }) {
            return type.cast(in.readObject());
        } catch (InvalidClassException | ClassNotFoundException e) {
            throw new CacheException("a stored class is missing, has changed or is refused by the serial filter", e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String typeName() {
        return type.getName();
    }

    /** Equal keys need equal bytes, whether they hold one string or id twice, or two equal ones. */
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
