package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Codec;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.configuration.Configuration;
import javax.cache.configuration.MutableConfiguration;

/** The configuration of a cache that uses codecs instead of Java serialization. Serializable only if they are. */
public final class CodecConfiguration<K, V> extends MutableConfiguration<K, V> {
    private static final long serialVersionUID = 1L;

    private final Codec<K> keys;
    private final Codec<V> values;

    /** With the defaults of JCache. */
    public CodecConfiguration(Codec<K> keys, Codec<V> values) {
        this(keys, values, new MutableConfiguration<>());
    }
    /** With a copy of other settings. */
    public CodecConfiguration(Codec<K> keys, Codec<V> values, CompleteConfiguration<K, V> settings) {
        super(settings);
        this.keys = requireNonNull(keys, "keys");
        this.values = requireNonNull(values, "values");
    }
    /** The codec of keys. */
    public Codec<K> keys() {
        return keys;
    }
    /** The codec of values. */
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
