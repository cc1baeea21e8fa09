package io.elastickv.embedded.internal.index;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import io.elastickv.api.MapIndex;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.index.IndexProtocol.IndexId;
import io.elastickv.embedded.internal.watch.Decoder;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The application's code for one index: the codecs and the function. Thread-safe. */
public final class IndexDefinition<T, K, V> {

    private static final int MAX_NAME_LENGTH = 256;
    private static final int SHOWN_KEY_BYTES = 100;

    final IndexId id;
    final byte[] prefix;
    final Decoder<K, V> entries;
    final Codec<T> codec;
    private final MapIndex.Extractor<? super V, ?> function;
    private final boolean multiple;

    /**
     * Creates a definition.
     *
     * @param multiple whether the function returns a collection of terms instead of one term
     */
    public IndexDefinition(
            String map,
            String name,
            Decoder<K, V> entries,
            Codec<V> values,
            Codec<T> terms,
            MapIndex.Extractor<? super V, ?> function,
            boolean multiple) {
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw ApiMapping.invalid("The index name has " + name.length() + " characters. Use a name of 1 to "
                    + MAX_NAME_LENGTH + " characters.");
        }
        this.codec = Objects.requireNonNull(terms, "terms");
        this.function = Objects.requireNonNull(function, "function");
        this.id = new IndexId(map, name, FunctionVersion.of(function, multiple, values, terms));
        this.prefix = ReservedKeys.mapPrefix(map);
        this.entries = entries;
        this.multiple = multiple;
    }

    /**
     * Returns false if this function gives other terms for a sample. A failure may be temporary, and proves nothing.
     */
    boolean agreesWith(List<IndexProtocol.Sample> samples) {
        return samples.stream().allMatch(sample -> {
            Terms own = termsOfStored(prefix, sample.value());
            return own.failed() || Arrays.equals(own.bytes(), sample.terms());
        });
    }

    /** Decodes a value and computes its terms. Never throws. */
    Terms termsOfStored(byte[] storeKey, byte[] value) {
        try {
            return termsOf(storeKey, entries.value(UnsafeBytes.wrap(storeKey), UnsafeBytes.wrap(value)));
        } catch (CodecException e) {
            return Terms.failure(id + ": " + e.getMessage() + ". Replace or remove that entry.");
        }
    }

    /** Computes the terms of a value. Never throws. */
    Terms termsOf(byte[] storeKey, V value) {
        try {
            Object result = function.apply(value);
            if (result == null) {
                return Terms.NONE;
            }
            if (!multiple) {
                byte[] term = encode(result);
                return term.length + storeKey.length > Rows.MAX_BYTES ? tooLarge(storeKey) : new Terms(term, false);
            }
            Set<byte[]> sorted = new TreeSet<>(KeyInterval.order(false));
            long bytes = 0;
            for (Object element : (Collection<?>) result) {
                byte[] term = element == null ? null : encode(element);
                bytes += term != null && sorted.add(term) ? term.length + storeKey.length : 0;
                if (bytes > Rows.MAX_BYTES) {
                    return tooLarge(storeKey);
                }
            }
            return new Terms(ByteWriter.encode(out -> out.putEach(sorted, out::putRaw)), false);
        } catch (Throwable e) {
            // The exception's message may contain the user's value.
            String place = Stream.of(e.getStackTrace())
                    .findFirst()
                    .map(frame -> " at " + frame)
                    .orElse("");
            return failure(storeKey, "threw " + e.getClass().getName() + place);
        }
    }

    @SuppressWarnings("unchecked") // The methods of DistributedMap ensure the type.
    private byte[] encode(Object term) {
        return Rows.terminate(UnsafeBytes.array(codec.encode((T) term)));
    }

    private Terms tooLarge(byte[] storeKey) {
        return failure(storeKey, "returned more than 1 MiB of terms, counting the key once per term");
    }

    Terms failure(byte[] storeKey, String what) {
        String key = Bytes.copyOf(storeKey, prefix.length, Math.min(SHOWN_KEY_BYTES, storeKey.length - prefix.length))
                .toUtf8()
                .replaceAll("\\p{Cntrl}", "?");
        return Terms.failure(id + ": For the key '" + key + "', the function " + what
                + ". Replace or remove that entry, or correct the function.");
    }
}
