package io.elastickv.codecs;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.codecs.DefaultMappers.Kind;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The default JSON codec, which chooses between Jackson 2 and Jackson 3 according to the annotations of the encoded
 * classes. For a class without version-specific annotations, both versions write the same JSON.
 *
 * <p>The codec tries Jackson 2 first. If Jackson 2 meets a class that was written for Jackson 3, the attempt fails and
 * the codec switches to Jackson 3. Deciding during serialization also covers classes that are known only at run time,
 * such as subtypes.
 *
 * <p>Release 0.1.0 ignored Jackson 3 annotations. In this class, the <em>legacy form</em> is the JSON that results from
 * ignoring those annotations. Values that were stored in the legacy form remain readable. Keys are still written in the
 * legacy form, because existing entries would otherwise not be found.
 */
final class DefaultJsonCodec<T> implements Codec<T> {
    private static final Logger LOG = LoggerFactory.getLogger(DefaultJsonCodec.class);

    private final Type type;
    private final DefaultMappers mappers;
    private final boolean legacyKeys;
    private final JsonCodec<T> legacy;
    private final @Nullable JsonCodec<T> jackson2;
    private final AtomicBoolean warned = new AtomicBoolean();

    /** Null until Jackson 3 is needed, because loading Jackson 3 takes time and memory. */
    private volatile @Nullable JsonCodec<T> jackson3;

    /**
     * Set once Jackson 2 has rejected a key because of Jackson 3 annotations. Later keys skip the attempt with Jackson
     * 2, which would only fail again.
     */
    private volatile boolean keysHaveJackson3Annotations;

    private DefaultJsonCodec(Type type, boolean legacyKeys) {
        this.type = type;
        this.mappers = DefaultMappers.of(type);
        this.legacyKeys = legacyKeys;
        if (JacksonVersion.TWO.isAvailable()) {
            this.legacy = new JsonCodec<>(mappers.get(Kind.LEGACY), type);
            this.jackson2 = new JsonCodec<>(mappers.get(Kind.JACKSON_2), type);
        } else if (JacksonVersion.THREE.isAvailable()) {
            this.legacy = new JsonCodec<>(mappers.get(Kind.LEGACY), type);
            this.jackson2 = null;
            this.jackson3 = new JsonCodec<>(mappers.get(Kind.JACKSON_3), type);
        } else {
            throw new IllegalStateException(
                    "The JSON codec needs Jackson on the class path. " + JacksonVersion.DEPENDENCIES);
        }
    }

    static <T> Codec<T> of(Type type) {
        return new DefaultJsonCodec<>(type, true);
    }

    /**
     * Returns a key codec that applies all annotations, including those of Jackson 3.
     *
     * <p>Do not use this codec for keys that release 0.1.0 may have stored. That release ignored Jackson 3 annotations.
     * This codec may produce different bytes for the same key, and would then not find the stored entry.
     */
    static <T> Codec<T> forNewKeys(Type type) {
        return new DefaultJsonCodec<>(type, false);
    }

    @Override
    public Bytes encode(T value) {
        try {
            return withMatchingVersion(codec -> codec.encode(value));
        } catch (IllegalArgumentException e) {
            if (jackson2 == null || (jackson3 == null && WrongJacksonException.in(e) == null)) {
                throw e;
            }
            return legacyValue(value, e);
        }
    }

    /**
     * Encodes a value without its Jackson 3 annotations, as release 0.1.0 did. This method is the fallback after
     * encoding with the annotations has failed. The original failure is rethrown in two cases:
     *
     * <ul>
     *   <li>One of the ignored annotations might mask (hide) sensitive data.
     *   <li>The resulting JSON would not be read back correctly.
     * </ul>
     */
    private Bytes legacyValue(T value, IllegalArgumentException failure) {
        Bytes json;
        try {
            json = new JsonCodec<T>(mappers.get(Kind.REFUSING_ONLY_MASKS), type).encode(value);
        } catch (IllegalArgumentException e) {
            throw failure;
        }
        if (!Arrays.equals(legacy.write(decode(json)), legacy.write(legacy.decode(json)))) {
            throw failure;
        }
        WrongJacksonException wrong = WrongJacksonException.in(failure);
        warnOnce("Values are stored without their Jackson 3 annotations. "
                + (wrong != null ? wrong : failure).getMessage());
        return json;
    }

    @Override
    public Bytes encodeKey(T key) {
        if (!legacyKeys) {
            return withMatchingVersion(codec -> codec.encodeKey(key));
        }
        if (jackson2 == null) {
            // Only Jackson 3 is on the class path, so reject a key whose class was written for Jackson 2. Jackson 3
            // cannot reproduce the bytes that Jackson 2 stored for such a key, so lookups would miss the existing
            // entry. To reject the key, call write(key) first, which throws an exception for such a class.
            return legacyKey(key, requireNonNull(jackson3).write(key));
        }
        if (!keysHaveJackson3Annotations) {
            try {
                return jackson2.encodeKey(key);
            } catch (IllegalArgumentException e) {
                WrongJacksonException wrong = WrongJacksonException.in(e);
                if (wrong == null) {
                    throw e;
                }
                if (!wrong.isAboutAnnotations()) {
                    return withMatchingVersion(codec -> codec.encodeKey(key));
                }
                keysHaveJackson3Annotations = true;
            }
        }
        return legacyKey(key, null);
    }

    /**
     * Encodes a key without applying its Jackson 3 annotations, as release 0.1.0 did.
     *
     * <p>A sensitive field of the key is stored in clear, even if a Jackson 3 annotation says to mask the field.
     * Masking would change the key's bytes, so existing entries would no longer be found. Masking could also give two
     * different keys the same bytes.
     *
     * @param annotated the JSON that the key would have if its Jackson 3 annotations were applied, or null if unknown.
     *     This method warns that it ignores those annotations, unless this JSON shows that they make no difference.
     */
    private Bytes legacyKey(T key, byte @Nullable [] annotated) {
        Bytes stored;
        try {
            stored = legacy.encodeKey(key);
        } catch (IllegalArgumentException e) {
            // The key could not be encoded in release 0.1.0's format, so fall back to the current format, which
            // applies the Jackson annotations. The fallback makes no existing entry unreachable. Release 0.1.0
            // would have failed on this key too, and so never stored it.
            return withMatchingVersion(codec -> codec.encodeKey(key));
        }
        if (!Arrays.equals(annotated, stored.toByteArray())) {
            warnOnce("Jackson 3 annotations are ignored when keys are encoded, because applying them would change"
                    + " the keys' bytes, and existing entries would no longer be found. A key field is therefore"
                    + " stored in clear text even if an annotation is meant to mask it. If a field is sensitive, put"
                    + " a hash of its value in the key instead.");
        }
        return stored;
    }

    @Override
    public T decode(Bytes bytes) {
        try {
            return withMatchingVersion(
                    codec -> isJackson2(codec) ? codec.decode(bytes) : new StoredForms<>(codec, legacy).decode(bytes));
        } catch (RuntimeException e) {
            WrongJacksonException wrong = WrongJacksonException.in(e);
            if (wrong != null ? jackson2 == null : jackson3 == null) {
                throw e;
            }
            if (wrong != null) {
                warnOnce(String.valueOf(wrong.getMessage()));
            }
            try {
                return legacy.decode(bytes);
            } catch (RuntimeException notLegacy) {
                throw e;
            }
        }
    }

    @Override
    public String typeName() {
        return legacy.typeName();
    }

    /**
     * Runs an operation with one Jackson version. If that version rejects a class as written for the other version,
     * runs the operation again with the other version.
     */
    private <R> R withMatchingVersion(Function<JsonCodec<T>, R> operation) {
        JsonCodec<T> three = jackson3;
        try {
            return operation.apply(three != null ? three : requireNonNull(jackson2));
        } catch (RuntimeException e) {
            if (WrongJacksonException.in(e) == null || jackson2 == null || !JacksonVersion.THREE.isAvailable()) {
                throw e;
            }
            if (three != null) {
                return operation.apply(jackson2);
            }
            three = new JsonCodec<>(mappers.get(Kind.JACKSON_3), type);
            jackson3 = three;
            return withMatchingVersion(operation);
        }
    }

    private static boolean isJackson2(JsonCodec<?> codec) {
        return codec.version() == JacksonVersion.TWO;
    }

    private void warnOnce(String message) {
        if (warned.compareAndSet(false, true)) {
            LOG.warn("JSON codec for {}: {}", typeName(), message);
        }
    }
}
