package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.internal.ObjectStreams;
import io.elastickv.jcache.internal.hibernate.RegionEntry;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputFilter;
import java.io.UncheckedIOException;
import javax.cache.CacheException;

/**
 * Implements Java serialization for caches that have no codecs. This class sets no deserialization filter when it reads
 * stored bytes, so the JVM-wide serial filter applies.
 */
record SerialCodec<T>(Class<T> type, ClassLoader loader) implements Codec<T> {
    @Override
    public Bytes encode(T value) {
        Bytes bytes = encodeKey(value);
        try (var in = ObjectStreams.open(bytes.toByteArray(), loader)) {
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
        try {
            return Bytes.copyOf(ObjectStreams.write(value));
        } catch (IOException e) {
            throw new CacheException(
                    "Cannot serialize a " + value.getClass().getName()
                            + ". Make the class serializable or use a CodecConfiguration.",
                    e);
        }
    }

    @Override
    public T decode(Bytes bytes) {
        // Listeners and iterators can read the cache of a Hibernate region too.
        RegionEntry entry = RegionEntry.decode(bytes);
        try (var in = ObjectStreams.open((entry == null ? bytes : entry.value()).toByteArray(), loader)) {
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

    @Override
    public String typeName() {
        return type.getName();
    }
}
