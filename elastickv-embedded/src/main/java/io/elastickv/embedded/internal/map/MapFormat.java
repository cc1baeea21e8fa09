package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.routing.ApiMapping;
import io.elastickv.embedded.internal.watch.Decoder;
import java.nio.ByteBuffer;
import java.util.Objects;

/** Converts between the entries of one map and the keys and values of the store. */
public final class MapFormat<K, V> implements Decoder<K, V> {
    private static final int MAX_NAME_LENGTH = 256;
    private static final int SHOWN_KEY_BYTES = 100;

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

    Bytes storeKey(K key) {
        byte[] encoded = UnsafeBytes.array(keys.encodeKey(Objects.requireNonNull(key, "key")));
        return UnsafeBytes.wrap(ByteBuffer.allocate(prefix.length + encoded.length)
                .put(prefix)
                .put(encoded)
                .array());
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

    @Override
    public boolean wantsState() {
        return true;
    }

    private Bytes ownPart(Bytes storeKey, int mostBytes) {
        return Bytes.copyOf(
                UnsafeBytes.array(storeKey), prefix.length, Math.min(mostBytes, storeKey.length() - prefix.length));
    }

    private <T> T decode(Codec<T> codec, Bytes bytes, String what, Bytes storeKey) {
        try {
            return Objects.requireNonNull(codec.decode(bytes));
        } catch (RuntimeException e) {
            String key = ownPart(storeKey, SHOWN_KEY_BYTES).toUtf8().replaceAll("\\p{Cntrl}", "?");
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new CodecException(
                    "map " + name + ": " + what + " '" + key + "' cannot be read as " + codec.typeName() + " ("
                            + bytes.length() + " bytes, " + cause.getClass().getSimpleName() + ")");
        }
    }
}
