package io.elastickv.spring.cache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.util.ClassUtils;

/**
 * The settings that determine how a cache stores its entries. Instances are immutable.
 *
 * <pre>{@code
 * CacheSettings settings = CacheSettings.defaults()
 *         .withValues(User.class, Codecs.json(User.class))
 *         .withTimeToLive(Duration.ofMinutes(10));
 * }</pre>
 */
public final class CacheSettings {
    private static final long UNBOUNDED = Long.MAX_VALUE;

    private final Codec<Object> values;
    private final Expiry expiry;
    private final long maxSize;
    private final boolean nullValues;
    private final boolean hashTags;

    private CacheSettings(Codec<Object> values, Expiry expiry, long maxSize, boolean nullValues, boolean hashTags) {
        this.values = values;
        this.expiry = expiry;
        this.maxSize = maxSize;
        this.nullValues = nullValues;
        this.hashTags = hashTags;
    }

    /**
     * Returns the default settings. Entries do not expire, the size is unbounded, null values are cached, and values
     * are stored with Java serialization.
     *
     * @return the default settings
     */
    public static CacheSettings defaults() {
        var writer = new SerializingConverter();
        // Look up the class loader on the calling thread. Values may later be deserialized on the node's threads, whose
        // class loader may not see the application's classes.
        var reader = new DeserializingConverter(ClassUtils.getDefaultClassLoader());
        Codec<Object> values = Codecs.of(
                "Serializable",
                value -> {
                    byte[] bytes = writer.convert(value);
                    // Deserialize the value at once, so that a value that can be serialized but not deserialized is
                    // rejected before it is stored.
                    Objects.requireNonNull(reader.convert(bytes), "The value would be deserialized as null.");
                    return Bytes.copyOf(bytes);
                },
                bytes -> reader.convert(bytes.toByteArray()));
        return new CacheSettings(values, Expiry.never(), UNBOUNDED, true, true);
    }

    /**
     * Returns settings that accept only values of one type and store the values with a codec.
     *
     * @param <T> the type of the values
     * @param type the class of the values
     * @param codec the codec for the values, which never receives null
     * @return the new settings
     */
    public <T> CacheSettings withValues(Class<T> type, Codec<T> codec) {
        Codec<Object> checked = Codecs.of(codec.typeName(), value -> codec.encode(type.cast(value)), codec::decode);
        return new CacheSettings(checked, expiry, maxSize, nullValues, hashTags);
    }

    /**
     * Returns settings under which each entry expires a fixed time after it was written.
     *
     * @param time the time to live, at least one millisecond
     * @return the new settings
     * @throws IllegalArgumentException if the time is shorter than one millisecond
     */
    public CacheSettings withTimeToLive(Duration time) {
        return new CacheSettings(values, Expiry.after(time), maxSize, nullValues, hashTags);
    }

    /**
     * Returns settings that limit the number of entries, as {@link DistributedMap#withMaxSize} describes.
     *
     * @param entries the maximum number of entries
     * @return the new settings
     * @throws IllegalArgumentException if {@code entries} is not positive
     */
    public CacheSettings withMaxSize(long entries) {
        if (entries < 1) {
            throw new IllegalArgumentException("maxSize = " + entries + ": must be positive");
        }
        return new CacheSettings(values, expiry, entries, nullValues, hashTags);
    }

    /**
     * Returns settings under which a cache rejects a null value with an {@link IllegalArgumentException}, as Spring's
     * own caches do.
     *
     * @return the new settings
     */
    public CacheSettings withoutNullValues() {
        return new CacheSettings(values, expiry, maxSize, false, hashTags);
    }

    /**
     * Returns settings that spread all keys over the cluster, even keys that contain braces. By default, text in braces
     * is a {@linkplain io.elastickv.api.KeySlot hash tag}, so keys such as <code>/users/{id}/7</code> share one slot. A
     * cache with this setting does not find entries that were written without it. All nodes must use the same setting.
     *
     * @return the new settings
     */
    public CacheSettings withoutHashTags() {
        return new CacheSettings(values, expiry, maxSize, nullValues, false);
    }

    DistributedMap<String, Optional<Object>> open(ElastickvNode node, String mapName) {
        Codec<String> keys = hashTags ? Codecs.utf8() : Codecs.withoutHashTag(Codecs.utf8());
        var map = node.map(mapName, keys, valueCodec()).withExpiry(expiry);
        return isBounded() ? map.withMaxSize(maxSize) : map;
    }

    boolean allowsNullValues() {
        return nullValues;
    }

    Codec<Optional<Object>> valueCodec() {
        return new NullableCodec(values);
    }

    Expiry expiry() {
        return expiry;
    }

    boolean isBounded() {
        return maxSize != UNBOUNDED;
    }
}
