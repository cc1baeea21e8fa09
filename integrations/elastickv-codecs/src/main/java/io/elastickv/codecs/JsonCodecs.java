package io.elastickv.codecs;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicBoolean;

/** JSON by Jackson. The codecs are thread-safe. */
public final class JsonCodecs {
    private static final ObjectMapper DEFAULT = mapperBuilder().build();

    private JsonCodecs() {}
    /** The same as {@link Codecs#json}. */
    public static <T> Codec<T> of(Class<T> type) {
        return of(DEFAULT, type);
    }
    /** For a generic type. */
    public static <T> Codec<T> of(TypeReference<T> type) {
        return of(DEFAULT, type);
    }
    /** With one's own mapper, which is used as it is. */
    public static <T> Codec<T> of(ObjectMapper mapper, Class<T> type) {
        return codec(mapper, mapper.constructType(type));
    }
    /** For a generic type, with one's own mapper. */
    public static <T> Codec<T> of(ObjectMapper mapper, TypeReference<T> type) {
        return codec(mapper, mapper.constructType(type));
    }
    /** The default settings, to add to: properties, maps and sets sorted, times as ISO text, unknown fields skipped. */
    public static JsonMapper.Builder mapperBuilder() {
        return JsonMapper.builder()
                .addModules(new Jdk8Module(), new JavaTimeModule())
                .addModule(new SimpleModule("elastickv-sorted-sets").setSerializerModifier(new SortedSets()))
                .addModule(new SimpleModule("elastickv-records").setSerializerModifier(new RecordComponents()))
                .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
                .disable(MapperFeature.SORT_CREATOR_PROPERTIES_FIRST)
                .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                .enable(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
                .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }

    private static <T> Codec<T> codec(ObjectMapper mapper, JavaType type) {
        var writer = mapper.writerFor(type);
        var reader = mapper.readerFor(type);
        var readable = new AtomicBoolean();
        return Codecs.of(
                type.toCanonical(),
                value -> {
                    try {
                        byte[] json = writer.writeValueAsBytes(value);
                        // Jackson writes classes that it cannot make; better to hear of it before they are stored.
                        if (!readable.get()) {
                            readable.set(reader.readValue(json) != null);
                        }
                        return Bytes.copyOf(json);
                    } catch (InvalidDefinitionException e) {
                        throw new IllegalArgumentException(
                                type.toCanonical()
                                        + " cannot be kept as JSON without Jackson's annotations, because of "
                                        + e.getType(),
                                e);
                    } catch (IOException e) {
                        throw new IllegalArgumentException("cannot write a " + type.toCanonical(), e);
                    }
                },
                bytes -> {
                    try {
                        return requireNonNull(reader.<T>readValue(bytes.toByteArray()), "JSON's null is no value");
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }
}
