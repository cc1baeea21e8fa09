package io.elastickv.codecs;

import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Creates thread-safe JSON codecs from the mappers and type references of Jackson 3. This class is the counterpart of
 * {@link JsonCodecs}, and its codecs check values in the same way. For a plain class, use {@link Codecs#json}, which
 * works with both Jackson versions.
 *
 * <pre>{@code
 * Codec<List<User>> users = Jackson3Codecs.of(new TypeReference<List<User>>() {});
 * }</pre>
 */
public final class Jackson3Codecs {
    private Jackson3Codecs() {}

    /**
     * Returns a codec for a generic type, with the default settings of {@link Codecs#json}.
     *
     * @param <T> the type of the objects
     * @param type the generic type of the objects
     * @return a JSON codec
     */
    public static <T> Codec<T> of(TypeReference<T> type) {
        return DefaultJsonCodec.of(type.getType());
    }

    /**
     * Returns a codec that uses a custom mapper, such as the mapper of Spring Boot 4.
     *
     * @param <T> the type of the objects
     * @param mapper the mapper that writes and reads the JSON
     * @param type the class of the objects
     * @return a JSON codec
     */
    public static <T> Codec<T> of(ObjectMapper mapper, Class<T> type) {
        return new JsonCodec<>(new JsonClasses(new Jackson3Adapter(mapper), false), type);
    }

    /**
     * Returns a codec that uses a custom mapper to store objects of a generic type.
     *
     * @param <T> the type of the objects
     * @param mapper the mapper that writes and reads the JSON
     * @param type the generic type of the objects
     * @return a JSON codec
     */
    public static <T> Codec<T> of(ObjectMapper mapper, TypeReference<T> type) {
        return new JsonCodec<>(new JsonClasses(new Jackson3Adapter(mapper), false), type.getType());
    }

    /**
     * Returns a builder with the default settings, as a starting point for a custom mapper. The settings produce the
     * same JSON as {@link JsonCodecs#mapperBuilder}. They sort properties, maps and sets, write times as ISO 8601 text,
     * and skip unknown properties when reading.
     *
     * @return a new builder
     */
    public static JsonMapper.Builder mapperBuilder() {
        return Jackson2Formats.applyTo(JsonMapper.builderWithJackson2Defaults())
                .addModule(new SimpleModule("elastickv-serializers").setSerializerModifier(new Jackson3Serializers()))
                .accessorNaming(new Jackson2Names())
                // Jackson's default introspector is static, and remembers the application's annotation classes.
                .annotationIntrospector(new JacksonAnnotationIntrospector())
                .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
                .disable(MapperFeature.SORT_CREATOR_PROPERTIES_FIRST)
                .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
                .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
                .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }
}
