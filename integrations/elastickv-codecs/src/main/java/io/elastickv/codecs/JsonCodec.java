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
 * A JSON codec that verifies its own output. Jackson writes many objects that it cannot read, or that it reads as
 * something else. The application should learn about such an object before the object is stored.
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
            // Writing the value called its getters, which may have filled lazily computed fields. The copy needs the
            // same.
            write(copy);
            RoundTrip.difference(classes, value, copy).ifPresent(difference -> {
                throw new IllegalArgumentException("Cannot store this " + typeName + " as JSON: " + difference);
            });
        }
        return Bytes.copyOf(json);
    }

    /**
     * Accepts a key that is read back inexactly, because entries that are stored under that key must stay reachable.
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

    /** Quotes only those messages of Jackson that describe types or limits, because others may contain values. */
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
