package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Codec;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.configuration.Configuration;
import javax.cache.configuration.MutableConfiguration;

/**
 * The configuration of a cache that stores its keys and values with codecs instead of Java serialization. The
 * configuration is serializable only if both codecs are serializable.
 *
 * <pre>{@code
 * Cache<String, User> users =
 *         manager.createCache("users", new CodecConfiguration<>(Codecs.utf8(), Codecs.json(User.class)));
 * }</pre>
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public final class CodecConfiguration<K, V> extends MutableConfiguration<K, V> {
    private static final long serialVersionUID = 1L;

    /** The codec for the keys of the cache. */
    private final Codec<K> keys;

    /** The codec for the values of the cache. */
    private final Codec<V> values;

    /**
     * Creates a configuration with the default settings of JCache.
     *
     * @param keys the codec for the keys
     * @param values the codec for the values
     */
    public CodecConfiguration(Codec<K> keys, Codec<V> values) {
        this(keys, values, new MutableConfiguration<>());
    }
    /**
     * Creates a configuration with a copy of existing settings.
     *
     * @param keys the codec for the keys
     * @param values the codec for the values
     * @param settings the settings to copy
     */
    public CodecConfiguration(Codec<K> keys, Codec<V> values, CompleteConfiguration<K, V> settings) {
        super(settings);
        this.keys = requireNonNull(keys, "keys");
        this.values = requireNonNull(values, "values");
    }
    /**
     * Returns the codec for the keys.
     *
     * @return the key codec
     */
    public Codec<K> keys() {
        return keys;
    }
    /**
     * Returns the codec for the values.
     *
     * @return the value codec
     */
    public Codec<V> values() {
        return values;
    }

    static <K, V> MutableConfiguration<K, V> copyOf(Configuration<K, V> given) {
        if (given instanceof CodecConfiguration<K, V> coded) {
            return new CodecConfiguration<>(coded.keys, coded.values, coded);
        }
        if (given instanceof CompleteConfiguration<K, V> complete) {
            return new MutableConfiguration<>(complete);
        }
        return new MutableConfiguration<K, V>()
                .setTypes(given.getKeyType(), given.getValueType())
                .setStoreByValue(given.isStoreByValue());
    }
}
