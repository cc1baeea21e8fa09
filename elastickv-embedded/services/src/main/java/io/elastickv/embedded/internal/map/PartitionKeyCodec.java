package io.elastickv.embedded.internal.map;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.UnsafeBytes;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * Encodes the key of a partitioned map as the partition key in braces, followed by the sort key. The braces make the
 * partition key the hash tag.
 *
 * <p>An encoded key starts with the partition key in braces, which is the key's hash tag. A hash tag ends at the first
 * closing brace and must not be empty. Closing braces and percent signs in the partition key are therefore
 * percent-encoded. An empty partition key is written as a single percent sign.
 *
 * <p>In an encoded key, the first closing brace always ends the partition key. A search for one partition's prefix
 * therefore never matches the keys of another partition.
 */
record PartitionKeyCodec<P, S>(Codec<P> partitionKeys, Codec<S> sortKeys) implements Codec<PartitionedMap.Key<P, S>> {

    private static final String EMPTY_TAG = "%";

    /** Returns the bytes with which the encoded keys of a partition start. */
    byte[] prefixOf(P partitionKey) {
        Bytes encoded = partitionKeys.encode(Objects.requireNonNull(partitionKey, "partitionKey"));
        return ("{" + escape(asText(encoded)) + "}").getBytes(ISO_8859_1);
    }

    private static String escape(String partitionKey) {
        return partitionKey.isEmpty()
                ? EMPTY_TAG
                : partitionKey.replace("%", "%25").replace("}", "%7D");
    }

    /** Maps each byte to one character. */
    private static String asText(Bytes bytes) {
        return new String(UnsafeBytes.array(bytes), ISO_8859_1);
    }

    @Override
    public Bytes encode(PartitionedMap.Key<P, S> key) {
        byte[] prefix = prefixOf(key.partitionKey());
        byte[] sortKey = UnsafeBytes.array(sortKeys.encode(key.sortKey()));
        return UnsafeBytes.wrap(ByteBuffer.allocate(prefix.length + sortKey.length)
                .put(prefix)
                .put(sortKey)
                .array());
    }

    @Override
    public PartitionedMap.Key<P, S> decode(Bytes bytes) {
        String text = asText(bytes);
        int close = text.indexOf('}');
        if (!text.startsWith("{") || close < 0) {
            throw new IllegalArgumentException("The key does not start with a partition key in braces.");
        }
        String tag = text.substring(1, close);
        String partitionKey =
                tag.equals(EMPTY_TAG) ? "" : tag.replace("%7D", "}").replace("%25", "%");
        if (!escape(partitionKey).equals(tag)) {
            throw new IllegalArgumentException("The partition key is not percent-encoded correctly.");
        }
        return new PartitionedMap.Key<>(
                partitionKeys.decode(UnsafeBytes.wrap(partitionKey.getBytes(ISO_8859_1))),
                sortKeys.decode(Bytes.copyOf(UnsafeBytes.array(bytes), close + 1, bytes.length() - close - 1)));
    }

    @Override
    public String typeName() {
        return "(" + partitionKeys.typeName() + ", " + sortKeys.typeName() + ")";
    }
}
