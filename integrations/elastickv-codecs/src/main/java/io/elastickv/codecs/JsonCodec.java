package io.elastickv.codecs;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * A JSON codec that reads its own output back and compares the result with the original object. Jackson can write many
 * objects that it then fails to read, or reads with different contents. This check rejects such an object before the
 * object is stored.
 */
final class JsonCodec<T> implements Codec<T> {
    private final String typeName;
    private final ObjectWriter writer;
    private final ObjectReader reader;
    private final JsonClasses classes;
    private final HashTagWarning warning;

    JsonCodec(JsonClasses classes, JavaType type) {
        this.typeName = type.toCanonical();
        this.writer = classes.mapper().writerFor(type);
        this.reader = classes.mapper().readerFor(type);
        this.classes = classes;
        this.warning = new HashTagWarning(typeName, "Codecs.jsonKey or Codecs.withoutHashTag");
    }

    @Override
    public Bytes encode(T value) {
        byte[] json = write(value);
        T copy = readBack(json);
        if (RoundTrip.difference(classes, value, copy).isPresent()) {
            // The difference may be harmless: when Jackson serialized the original, a getter may have filled in a
            // lazily computed field that is still unset in the copy that was read back. Serialize the copy too, so that
            // its getters fill in the same fields, and compare again.
            write(copy);
            RoundTrip.difference(classes, value, copy).ifPresent(difference -> {
                throw new IllegalArgumentException("Cannot store this " + typeName + " as JSON: " + difference);
            });
        }
        return Bytes.copyOf(json);
    }

    /**
     * Encodes a key as JSON, and checks that Jackson can read the JSON back. The key is accepted even if the object
     * that is read back differs from the original, although a value would be rejected in that case. The reason is that
     * entries may already be stored under the key, and rejecting it would make them unreachable.
     */
    @Override
    public Bytes encodeKey(T key) {
        byte[] json = write(key);
        readBack(json);
        warning.checkJson(json);
        return Bytes.copyOf(json);
    }

    @Override
    public T decode(Bytes bytes) {
        try {
            return requireNonNull(reader.<T>readValue(bytes.toByteArray()), "The stored JSON is null.");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String typeName() {
        return typeName;
    }

    private byte[] write(T value) {
        try {
            return writer.writeValueAsBytes(value);
        } catch (IOException e) {
            throw rejected("Jackson cannot write the object", e);
        }
    }

    private T readBack(byte[] json) {
        try {
            T copy = reader.readValue(json);
            if (copy == null) {
                throw new IllegalArgumentException(
                        "Cannot store this " + typeName + " as JSON: the object would be read back as null.");
            }
            return copy;
        } catch (IOException e) {
            throw rejected("Jackson could not read the object back", e);
        }
    }

    /**
     * Creates the exception for an object that cannot be stored. The message quotes Jackson's message only if that
     * message describes a type or a limit, because Jackson's other messages may contain the application's data.
     */
    private IllegalArgumentException rejected(String problem, IOException cause) {
        String reason = "See the cause for details.";
        if (cause instanceof InvalidDefinitionException invalid) {
            reason = invalid.getOriginalMessage() + ". Change the class or add Jackson annotations.";
        }
        for (Throwable nested = cause; nested != null; nested = nested.getCause()) {
            if (nested instanceof StreamConstraintsException limit) {
                reason = limit.getOriginalMessage();
            }
        }
        return new IllegalArgumentException(
                "Cannot store this " + typeName + " as JSON: " + problem + ". " + reason, cause);
    }
}
