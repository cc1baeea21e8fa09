package io.elastickv.spring.cache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import java.time.Duration;
import java.util.Optional;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.util.ClassUtils;

/** How a cache keeps its entries. Immutable. */
public final class CacheSettings {
    private static final long UNBOUNDED = Long.MAX_VALUE;

    private final Codec<Object> values;
    private final Expiry expiry;
    private final long maxSize;
    private final boolean nullValues;

    private CacheSettings(Codec<Object> values, Expiry expiry, long maxSize, boolean nullValues) {
        this.values = values;
        this.expiry = expiry;
        this.maxSize = maxSize;
        this.nullValues = nullValues;
    }

    /** No expiry, no bound, null is cached, and values are in Java serialization. */
    public static CacheSettings defaults() {
        var writer = new SerializingConverter();
        // The threads of the node, on which futures complete, may not see the classes of the application.
        var reader = new DeserializingConverter(ClassUtils.getDefaultClassLoader());
        Codec<Object> values = Codecs.of(
                "Serializable",
                value -> Bytes.copyOf(writer.convert(value)),
                bytes -> reader.convert(bytes.toByteArray()));
        return new CacheSettings(values, Expiry.never(), UNBOUNDED, true);
    }

    /** For values of this type only, in the form of {@code codec}, which never sees null. */
    public <T> CacheSettings withValues(Class<T> type, Codec<T> codec) {
        Codec<Object> checked = Codecs.of(codec.typeName(), value -> codec.encode(type.cast(value)), codec::decode);
        return new CacheSettings(checked, expiry, maxSize, nullValues);
    }

    /** Entries expire so long after they were written; at least a millisecond. */
    public CacheSettings withTimeToLive(Duration time) {
        return new CacheSettings(values, Expiry.after(time), maxSize, nullValues);
    }

    /** See {@link DistributedMap#withMaxSize}. */
    public CacheSettings withMaxSize(long entries) {
        if (entries < 1) {
            throw new IllegalArgumentException("maxSize = " + entries + ": must be positive");
        }
        return new CacheSettings(values, expiry, entries, nullValues);
    }

    /** Null is refused with an {@link IllegalArgumentException}, as by Spring's own caches. */
    public CacheSettings withoutNullValues() {
        return new CacheSettings(values, expiry, maxSize, false);
    }

    DistributedMap<String, Optional<Object>> open(ElastickvNode node, String mapName) {
        var map = node.map(mapName, Codecs.utf8(), new NullableCodec(values)).withExpiry(expiry);
        return maxSize == UNBOUNDED ? map : map.withMaxSize(maxSize);
    }

    boolean allowsNullValues() {
        return nullValues;
    }
}
