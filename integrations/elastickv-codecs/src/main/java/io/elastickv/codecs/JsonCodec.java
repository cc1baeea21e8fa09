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
    static final String STORED_NULL = "The stored JSON is null.";

    private final String typeName;
    private final Type type;
    private final JsonClasses classes;
    private final HashTagWarning warning;

    /**
     * The reader and writer for the codec's type, or null until first use. Creating the reader and writer is delayed,
     * because the mapper may already reject the type at that step.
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
            // The difference may be harmless. While Jackson serialized the original, a getter may have filled in a
            // lazily computed field. That field is still unset in the copy that was read back. Serialize the copy too,
            // so that the copy's getters fill in the same fields, and compare again.
            write(copy);
            RoundTrip.difference(classes, value, copy).ifPresent(difference -> {
                throw new IllegalArgumentException("Cannot store this " + typeName + " as JSON: " + difference);
            });
        }
        return Bytes.copyOf(json);
    }

    /**
     * Encodes a key as JSON, and checks only that Jackson can read the JSON back. Unlike a value, a key is accepted
     * even if the object that is read back differs from the original. An entry may already be stored under such a key,
     * and rejecting the key would make that entry unreachable.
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
        return requireNonNull(read(bytes.toByteArray()), STORED_NULL);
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
