package io.elastickv.codecs;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import java.io.UncheckedIOException;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * A JSON codec that verifies each object before the object is stored. The codec writes the JSON, reads the JSON back,
 * and rejects the object if the result differs from the original. The check is needed because Jackson can write many
 * objects that it cannot read back correctly.
 */
final class JsonCodec<T> implements Codec<T> {
    private final String typeName;
    private final Type type;
    private final JsonClasses classes;
    private final HashTagWarning warning;

    /**
     * Jackson's reader and writer for the codec's type, or null until first use. Creating them throws an exception if
     * the mapper rejects the type. They are created lazily so that the exception comes from encoding or decoding, where
     * the caller can switch to another Jackson version, and not from the constructor.
     */
    private volatile JacksonAdapter.@Nullable Binding binding;

    JsonCodec(JsonClasses classes, Type type) {
        this.typeName = classes.jackson().typeName(type);
        this.type = type;
        this.classes = classes;
        this.warning = new HashTagWarning(typeName, "Codecs.jsonKey or Codecs.withoutHashTag");
    }

    @Override
    public Bytes encode(T value) {
        byte[] json = write(value);
        T copy = readBack(json);
        if (RoundTrip.difference(classes, value, copy).isPresent()) {
            // The value differs from the copy that was read back from its JSON, but the cause may be just a lazily
            // computed field. Serializing the value has called its getters, which may have cached results in fields
            // that the JSON does not restore. Serialize the copy too, so that its getters fill in the same fields, and
            // compare again.
            write(copy);
            RoundTrip.difference(classes, value, copy).ifPresent(difference -> {
                throw new IllegalArgumentException("Cannot store this " + typeName + " as JSON: " + difference);
            });
        }
        return Bytes.copyOf(json);
    }

    /**
     * Encodes a key as JSON, and checks only that Jackson can read the JSON back. For a value, {@link #encode} also
     * requires that the object read back matches the original. Keys are exempt from that stricter check, because even a
     * lookup must encode its key. If a key failed the check, an entry that is already stored under that key could no
     * longer be read or removed.
     */
    @Override
    public Bytes encodeKey(T key) {
        classes.warnOfIgnoredAnnotations(key.getClass());
        byte[] json = write(key);
        readBack(json);
        warning.checkJson(json);
        return Bytes.copyOf(json);
    }

    @Override
    public T decode(Bytes bytes) {
        return requireNonNull(read(bytes.toByteArray()), "The stored JSON is null.");
    }

    @Override
    public String typeName() {
        return typeName;
    }

    JacksonVersion version() {
        return classes.jackson().version();
    }

    byte[] write(T value) {
        try {
            return binding().writer().apply(value);
        } catch (RuntimeException e) {
            throw rejected("Jackson cannot write the object", e);
        }
    }

    T readBack(byte[] json) {
        T copy;
        try {
            copy = read(json);
        } catch (RuntimeException e) {
            throw rejected("Jackson could not read the object back", e);
        }
        if (copy == null) {
            throw new IllegalArgumentException(
                    "Cannot store this " + typeName + " as JSON: the object would be read back as null.");
        }
        return copy;
    }

    @SuppressWarnings("unchecked") // Jackson reads an object of the bound type.
    private @Nullable T read(byte[] json) {
        return (T) binding().reader().apply(json);
    }

    private JacksonAdapter.Binding binding() {
        JacksonAdapter.Binding bound = binding;
        if (bound == null) {
            bound = classes.jackson().bind(type);
            binding = bound;
        }
        return bound;
    }

    /**
     * Creates the exception for an object that cannot be stored. The message quotes Jackson's message only if that
     * message describes a type or a limit, because Jackson's other messages may contain the application's data.
     */
    private IllegalArgumentException rejected(String problem, RuntimeException failure) {
        Throwable cause = failure instanceof UncheckedIOException ? failure.getCause() : failure;
        String reason = "See the cause for details.";
        for (Throwable nested = cause; nested != null; nested = nested.getCause()) {
            String message = nested instanceof WrongJacksonException
                    ? nested.getMessage()
                    : classes.jackson().safeMessage(nested);
            reason = message != null ? message : reason;
        }
        return new IllegalArgumentException(
                "Cannot store this " + typeName + " as JSON: " + problem + ". " + reason, cause);
    }
}
