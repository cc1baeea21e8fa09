package io.elastickv.cli.internal;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import io.elastickv.api.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object whose fields keep their order. A value may be a record of the API, whose components become fields. Not
 * thread-safe.
 */
public final class Json {

    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    private Json() {}

    /** Returns an object with one field. */
    public static Json of(String name, @Nullable Object value) {
        return new Json().and(name, value);
    }

    /** Adds a field and returns this object. */
    public Json and(String name, @Nullable Object value) {
        fields.put(name, value);
        return this;
    }

    @JsonValue
    Map<String, @Nullable Object> fields() {
        return fields;
    }

    /** Formats a value as one line of ASCII characters, which is valid in every encoding and safe for a terminal. */
    public static String format(Object value) {
        try {
            return Holder.MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new AssertionError("cannot format " + value.getClass().getName() + " as JSON", e);
        }
    }

    /** Creates the mapper on first use, so that commands with text output start faster. */
    private static final class Holder {
        static final JsonMapper MAPPER = JsonMapper.builder()
                .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
                .visibility(PropertyAccessor.IS_GETTER, Visibility.NONE)
                .addModule(new Jdk8Module())
                .addModule(new SimpleModule()
                        .addSerializer(Instant.class, ToStringSerializer.instance)
                        .addSerializer(Duration.class, ToStringSerializer.instance)
                        .addSerializer(Bytes.class, new BytesSerializer()))
                .build();
    }

    /** Writes valid UTF-8 as a string, and other bytes as an object with the field {@code base64}. */
    private static final class BytesSerializer extends JsonSerializer<Bytes> {
        @Override
        public void serialize(Bytes value, JsonGenerator json, SerializerProvider provider) throws IOException {
            byte[] bytes = value.toByteArray();
            try {
                json.writeString(StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(bytes))
                        .toString());
            } catch (CharacterCodingException e) {
                json.writeObject(Map.of("base64", Base64.getEncoder().encodeToString(bytes)));
            }
        }
    }
}
