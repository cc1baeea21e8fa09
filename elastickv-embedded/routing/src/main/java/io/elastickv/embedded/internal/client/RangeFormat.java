package io.elastickv.embedded.internal.client;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;

/**
 * Converts between the keys and values of a {@link StoreRange} and the keys and values of the store.
 *
 * @param prefix the prefix of all stored keys of the range
 * @param bounds encodes a lower or upper bound of the range. The result is a key of the store without the range's
 *     prefix.
 * @param entry decodes a stored entry
 */
public record RangeFormat<K, V>(
        byte[] prefix, Codec<K> bounds, BiFunction<Bytes, VersionedValue, Map.Entry<K, V>> entry) {

    byte[] storeKey(K key) {
        return withPrefix(bounds.encode(Objects.requireNonNull(key, "key")));
    }

    byte[] withPrefix(Bytes rest) {
        return ApiMapping.checkKey(UnsafeBytes.wrap(ByteBuffer.allocate(prefix.length + rest.length())
                .put(prefix)
                .put(UnsafeBytes.array(rest))
                .array()));
    }
}
