package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.MapIndex;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.Versioned;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Decoding;
import io.elastickv.embedded.internal.client.RangeFormat;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.index.IndexDefinition;
import io.elastickv.embedded.internal.watch.Decoder;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts between the entries of one map and the keys and values of the store. */
public final class MapFormat<K, V> implements Decoder<K, V> {
    private static final int MAX_NAME_LENGTH = 256;
    private static final int MAX_LOCK_NAME_BYTES = 1024;
    private static final int SHOWN_KEY_LENGTH = 100;

    final String name;
    final byte[] prefix;
    private final Codec<K> keys;
    private final Codec<V> values;

    public MapFormat(String name, Codec<K> keys, Codec<V> values) {
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw ApiMapping.invalid("The map name has " + name.length() + " characters. Use a name of 1 to "
                    + MAX_NAME_LENGTH + " characters.");
        }
        this.name = name;
        this.prefix = ReservedKeys.mapPrefix(name);
        this.keys = Objects.requireNonNull(keys, "keys");
        this.values = Objects.requireNonNull(values, "values");
    }

    /** Returns the untyped format of the map that contains a key of the store, or null if there is no such map. */
    static @Nullable MapFormat<Bytes, Bytes> ofKey(Bytes storeKey) {
        byte[] key = UnsafeBytes.array(storeKey);
        String name = ReservedKeys.isOfMap(key) && ReservedKeys.groupLength(key) > 0 ? ReservedKeys.mapName(key) : "";
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            return null;
        }
        MapFormat<Bytes, Bytes> format = new MapFormat<>(name, Codecs.bytes(), Codecs.bytes());
        return ReservedKeys.startsWith(key, format.prefix) ? format : null;
    }

    Bytes storeKey(K key) {
        return withPrefix(UnsafeBytes.array(keys.encodeKey(Objects.requireNonNull(key, "key"))));
    }

    /**
     * Returns the name of a key's lock, on which all releases must agree. Where possible, the name is the store key,
     * which is readable and puts the lock into the entry's slot.
     */
    String lockName(K key) {
        Bytes at = storeKey(key);
        String text = at.toUtf8();
        return at.length() <= MAX_LOCK_NAME_BYTES && Bytes.utf8(text).equals(at)
                ? text
                : "ekv:map-key:" + UUID.nameUUIDFromBytes(UnsafeBytes.array(at));
    }

    Bytes withPrefix(byte[] encoded) {
        return UnsafeBytes.wrap(ByteBuffer.allocate(prefix.length + encoded.length)
                .put(prefix)
                .put(encoded)
                .array());
    }

    <T> IndexDefinition<T, K, V> index(
            String index, Codec<T> terms, MapIndex.Extractor<? super V, ?> function, boolean multiple) {
        return new IndexDefinition<>(name, index, this, this::describeKey, values, terms, function, multiple);
    }

    /** Returns the format of the map's key ranges, provided that the key codec preserves order. */
    RangeFormat<K, V> ordered() {
        requireOrder(keys, "key");
        return ranges(keys);
    }

    RangeFormat<K, V> ranges(Codec<K> bounds) {
        return new RangeFormat<>(prefix, bounds, this::entry);
    }

    Map.Entry<K, V> entry(Bytes storeKey, VersionedValue stored) {
        return Map.entry(key(storeKey), value(storeKey, stored.value()));
    }

    /** @param role names the kind of key in the error message */
    void requireOrder(Codec<?> codec, String role) {
        if (!codec.preservesOrder()) {
            String advice = codec.typeName().equals("Long")
                    ? "Use OrderedCodecs.int64(), because Codecs.int64() stores decimal text,"
                            + " in which 10 sorts before 9."
                    : "Use a codec from OrderedCodecs, such as OrderedCodecs.uuid() or OrderedCodecs.record(type), or"
                            + " override preservesOrder() in your own codec.";
            throw ApiMapping.invalid("map " + name + ": The " + role + " codec for " + codec.typeName()
                    + " does not preserve order, so it cannot be used for ranges. " + advice
                    + " Entries that were written with another codec must be copied to a new map.");
        }
    }

    public Bytes encode(V value) {
        return values.encode(Objects.requireNonNull(value, "value"));
    }

    @Override
    public K key(Bytes storeKey) {
        return decode(keys, ownPart(storeKey, Integer.MAX_VALUE), "key", storeKey);
    }

    @Override
    public V value(Bytes storeKey, Bytes value) {
        return decode(values, value, "the value of key", storeKey);
    }

    Versioned<V> versioned(Bytes storeKey, VersionedValue stored) {
        return new Versioned<>(value(storeKey, stored.value()), stored.version(), stored.expiresAt());
    }

    @Override
    public boolean wantsState() {
        return true;
    }

    private Bytes ownPart(Bytes storeKey, int mostBytes) {
        return Bytes.copyOf(
                UnsafeBytes.array(storeKey), prefix.length, Math.min(mostBytes, storeKey.length() - prefix.length));
    }

    private <T> T decode(Codec<T> codec, Bytes bytes, String what, Bytes storeKey) {
        return Decoding.decode(codec, bytes, () -> "map " + name + ": " + what + " '" + describeKey(storeKey) + "'");
    }

    /** Returns the start of a key as the application would print it, or else of the stored bytes. Never throws. */
    private String describeKey(Bytes storeKey) {
        String text;
        try {
            K key = keys.decode(ownPart(storeKey, Integer.MAX_VALUE));
            boolean printsContent = !(key instanceof Bytes)
                    && key.getClass().getMethod("toString").getDeclaringClass() != Object.class;
            text = printsContent ? key.toString() : null;
        } catch (Throwable e) { // Bytes of another format can make a codec throw anything.
            text = null;
        }
        String shown = text != null ? text : ownPart(storeKey, SHOWN_KEY_LENGTH).toUtf8();
        return shown.substring(0, Math.min(shown.length(), SHOWN_KEY_LENGTH)).replaceAll("\\p{Cntrl}", "?");
    }
}
