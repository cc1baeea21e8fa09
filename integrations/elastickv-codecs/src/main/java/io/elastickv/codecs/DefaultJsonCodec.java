package io.elastickv.codecs;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The JSON codec with the default settings, which uses the Jackson version that a class is annotated for. Both versions
 * write the same JSON for all other classes. Jackson 2 is tried first, and refuses as soon as it meets a class for
 * Jackson 3. This approach also covers classes that are known only at run time, such as subtypes.
 *
 * <p>The previous release ignored the annotations of Jackson 3. The JSON without these annotations is called the legacy
 * form here. Values in the legacy form remain readable, and keys keep the legacy form so that entries are still found.
 */
final class DefaultJsonCodec<T> implements Codec<T> {
    private static final Logger LOG = LoggerFactory.getLogger(DefaultJsonCodec.class);

    private final Type type;
    private final boolean legacyKeys;
    private final JsonCodec<T> legacy;
    private final @Nullable JsonCodec<T> jackson2;
    private final AtomicBoolean warned = new AtomicBoolean();

    /** Null until Jackson 3 is needed, because loading Jackson 3 takes time and memory. */
    private volatile @Nullable JsonCodec<T> jackson3;

    /** Saves the cost of being refused by Jackson 2 for every key. */
    private volatile boolean keysHaveJackson3Annotations;

    private DefaultJsonCodec(Type type, boolean legacyKeys) {
        this.type = type;
        this.legacyKeys = legacyKeys;
        if (JacksonVersion.TWO.isAvailable()) {
            this.legacy = new JsonCodec<>(Jackson2Adapter.LEGACY, type);
            this.jackson2 = new JsonCodec<>(Jackson2Adapter.DEFAULT, type);
        } else if (JacksonVersion.THREE.isAvailable()) {
            this.legacy = new JsonCodec<>(Jackson3Adapter.LEGACY, type);
            this.jackson2 = null;
            this.jackson3 = new JsonCodec<>(Jackson3Adapter.DEFAULT, type);
        } else {
            throw new IllegalStateException(
                    "The JSON codec needs Jackson on the class path. " + JacksonVersion.DEPENDENCIES);
        }
    }

    static <T> Codec<T> of(Type type) {
        return new DefaultJsonCodec<>(type, true);
    }

    /** Returns a codec for keys that the previous release cannot have stored, so that all annotations apply. */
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
     * Encodes a value whose Jackson 3 annotations cannot be applied as the previous release did. Throws the original
     * failure if one of these annotations may be a mask, or if the value would not be read back.
     */
    private Bytes legacyValue(T value, IllegalArgumentException failure) {
        Bytes json;
        try {
            json = new JsonCodec<T>(Jackson2Adapter.refusingOnlyMasks(), type).encode(value);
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
            // The annotated codec refuses a class for Jackson 2, whose stored bytes Jackson 3 cannot reproduce.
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
     * Encodes a key without the annotations of Jackson 3. Not even a mask applies: stored entries would no longer be
     * found, and different keys would get the same bytes.
     *
     * @param annotated the JSON with the annotations, if known; equal JSON needs no warning
     */
    private Bytes legacyKey(T key, byte @Nullable [] annotated) {
        Bytes stored;
        try {
            stored = legacy.encodeKey(key);
        } catch (IllegalArgumentException e) {
            // The key cannot be stored without its annotations, so the previous release has not stored it.
            return withMatchingVersion(codec -> codec.encodeKey(key));
        }
        if (!Arrays.equals(annotated, stored.toByteArray())) {
            warnOnce("The Jackson 3 annotations are not applied to keys, so that existing entries are still found."
                    + " A masked field of a key is stored in clear. To avoid that, use a hash of the field.");
        }
        return stored;
    }

    @Override
    public T decode(Bytes bytes) {
        try {
            return withMatchingVersion(codec -> isJackson2(codec) ? codec.decode(bytes) : decodeEitherForm(bytes));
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

    @SuppressWarnings("unchecked") // Jackson reads an object of the codec's type.
    private T decodeEitherForm(Bytes bytes) {
        return (T) requireNonNull(Jackson3Adapter.readEitherForm(type, bytes.toByteArray()), JsonCodec.STORED_NULL);
    }

    @Override
    public String typeName() {
        return legacy.typeName();
    }

    /** Runs an operation with one Jackson version, and again with the other version if the first one refuses. */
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
            three = new JsonCodec<>(Jackson3Adapter.DEFAULT, type);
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
