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
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The application's code for one index: the codecs and the function. Thread-safe. */
public final class IndexDefinition<T, K, V> {

    private static final int MAX_NAME_LENGTH = 256;

    final IndexId id;

    final FunctionVersion.Version version;
    final byte[] prefix;
    final Decoder<K, V> entries;
    final Codec<T> codec;
    private final MapIndex.Extractor<? super V, ?> function;
    private final boolean multiple;
    private final Function<Bytes, String> keyNames;
    private volatile @Nullable Object lastEncodedTerm;

    /**
     * Creates a definition.
     *
     * @param keyNames describes a key of the store for messages, and never throws
     * @param multiple whether the function returns a collection of terms instead of one term
     */
    public IndexDefinition(
            String map,
            String name,
            Decoder<K, V> entries,
            Function<Bytes, String> keyNames,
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
        this.version = FunctionVersion.of(function, multiple, values, terms);
        this.id = new IndexId(map, name, version.number());
        this.keyNames = keyNames;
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

    /** Returns the ID under which nodes share the index, or null if nothing proves that their functions are equal. */
    @Nullable
    IndexId sharedId() {
        Long proof = version.proof();
        return proof == null || version.mutable().haveChanged() ? null : new IndexId(id.map(), id.name(), proof);
    }

    /** Returns advice for a query that has to scan. */
    String adviceAgainstScans() {
        return sharedId() != null
                ? "Unless a rollout is in progress, declare the index on every instance at startup, and use"
                        + " MapIndex.Extractor.versioned if the instances run different code."
                : "The indexes of other nodes may have other terms, because the function " + version.doubt()
                        + (version.proof() == null ? "" : ", and such an input has changed since the declaration")
                        + ". State a version with MapIndex.Extractor.versioned.";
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
            return encodeAll(storeKey, multiple ? (Collection<?>) result : List.of(result));
        } catch (Throwable e) {
            return failure(storeKey, threw(e));
        }
    }

    /** Omits the terms that cannot be encoded, because no query can name such a term. */
    private Terms encodeAll(byte[] storeKey, Collection<?> terms) {
        Set<byte[]> sorted = new TreeSet<>(KeyInterval.order(false));
        long bytes = 0;
        String omission = null;
        for (Object element : terms) {
            byte[] term = null;
            try {
                term = element == null ? null : encode(element);
            } catch (Exception e) { // An error, such as a lack of memory, says nothing about the term.
                if (isCodecUnavailable(e)) {
                    return failure(storeKey, "returned a term whose codec " + threw(e));
                }
                omission = "the codec " + threw(e);
            }
            if (term != null && term.length + storeKey.length > Rows.MAX_BYTES) {
                omission = "the term and the key have more than 1 MiB";
            } else if (term != null && !multiple) {
                return new Terms(term, false);
            } else if (term != null && sorted.add(term)) {
                bytes += term.length + storeKey.length;
            }
            if (bytes > Rows.MAX_BYTES) {
                return failure(storeKey, "returned more than 1 MiB of terms, counting the key once per term");
            }
        }
        return new Terms(ByteWriter.encode(out -> out.putEach(sorted, out::putRaw)), false, omission);
    }

    /**
     * Returns whether the codec fails for any term, as a codec does whose schema registry is down. Omitting the term
     * would then hide the entry for ever, whereas a failure is retried.
     */
    private boolean isCodecUnavailable(Exception failure) {
        Object encodable = lastEncodedTerm;
        if (encodable == null) {
            return failure instanceof IllegalStateException || failure instanceof UncheckedIOException;
        }
        try {
            encode(encodable);
            return false;
        } catch (Exception e) {
            return true;
        }
    }

    /** Remembers a term that the codec has encoded, unless one is known. Returns whether the term is the first. */
    boolean rememberEncodable(Object term) {
        boolean isFirst = lastEncodedTerm == null;
        if (isFirst) {
            lastEncodedTerm = term;
        }
        return isFirst;
    }

    /** Describes an exception without its message, which may contain the user's value. */
    private static String threw(Throwable e) {
        return "threw " + e.getClass().getName()
                + Stream.of(e.getStackTrace())
                        .findFirst()
                        .map(frame -> " at " + frame)
                        .orElse("");
    }

    @SuppressWarnings("unchecked") // The methods of DistributedMap ensure the type.
    private byte[] encode(Object term) {
        byte[] encoded = Rows.terminate(UnsafeBytes.array(codec.encode((T) term)));
        lastEncodedTerm = term;
        return encoded;
    }

    /** Describes an entry that fails the queries. Runs the application's codec for keys. */
    Terms failure(byte[] storeKey, String what) {
        return Terms.failure(id + ": For the key '" + describeKey(storeKey) + "', the function " + what
                + ". Replace or remove that entry, or correct the function.");
    }

    /** Returns the warning about entries with omitted terms. Runs the application's codec for keys. */
    String describeOmissions(long count, String place, byte[] storeKey, Terms terms) {
        return id + ": A term that cannot be encoded matches no query. The number of entries with such a term is "
                + count + " " + place + ". For the key '" + describeKey(storeKey) + "', " + terms.omission()
                + ". Correct these entries, or let the function return another term or null.";
    }

    private String describeKey(byte[] storeKey) {
        return keyNames.apply(UnsafeBytes.wrap(storeKey));
    }
}
