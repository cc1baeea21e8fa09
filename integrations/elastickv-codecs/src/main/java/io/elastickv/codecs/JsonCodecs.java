package io.elastickv.codecs;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;

/**
 * Creates thread-safe codecs that store objects as JSON. This class requires Jackson 2. {@link Jackson3Codecs} accepts
 * the mappers and type references of Jackson 3, and {@link Codecs#json} works with either version.
 *
 * <pre>{@code
 * Codec<List<User>> users = JsonCodecs.of(new TypeReference<List<User>>() {});
 * }</pre>
 *
 * <p>After encoding a value, a codec decodes the JSON again as a check. If decoding fails or the decoded value differs
 * from the original, the codec throws {@link IllegalArgumentException}.
 *
 * <p>With your own Jackson mapper, the check after encoding is weaker, because that mapper may change values on
 * purpose. The codec then checks only that the decoded objects have the same classes as the originals.
 *
 * <p>To use a JSON codec for the keys of a new map, wrap the codec in {@link Codecs#withoutHashTag}. Without the
 * wrapper, braces in the JSON form a hash tag, as in Redis, and only that tag determines the key's slot.
 *
 * <p>Do not add the wrapper for an existing map. The wrapped codec cannot find the keys that were written without the
 * wrapper.
 *
 * <p>The comparison of a value with its decoded copy has these limits:
 *
 * <ul>
 *   <li>Fields that are {@code transient}, excluded by an annotation such as {@code JsonIgnore}, or written by a custom
 *       serializer are not compared.
 *   <li>If a class has its own {@code equals} method, a field may be missing from the JSON as long as the copy equals
 *       the original. The fields in the JSON are still compared. A text or number may change if {@code equals} compares
 *       the field and ignores the difference, such as the scale of a {@code BigDecimal}.
 *   <li>A getter may change a value, for example by sorting a list, unless the class's own {@code equals} shows the
 *       change.
 *   <li>A change of a private field without an accessor causes one warning, which {@code transient} turns off. The
 *       value is rejected if {@code equals} or a getter shows the change.
 *   <li>A {@code Set} in a field of type {@code Collection} or {@code Iterable} is read back as a {@code List}.
 *   <li>For a value with {@code JsonFormat} or {@code JsonInclude}, only the types are compared.
 *   <li>With your own mapper, all number types count as one type, so a {@code Long} may come back as an
 *       {@code Integer}.
 * </ul>
 *
 * <p>Annotations that belong to one Jackson version are never ignored silently:
 *
 * <ul>
 *   <li>If a class is annotated for Jackson 2, which is not on the class path, the write fails and names the
 *       dependency.
 *   <li>Jackson 3 annotations cannot be applied if Jackson 3 is missing, if they conflict with Jackson 2 annotations,
 *       or if Jackson 3 cannot read the value back. A value with {@code JsonSerialize} is then rejected, because that
 *       annotation may mask a field. Other values are stored without the annotations, with a warning.
 *   <li>If your own mapper meets the annotations of the other version, a value with {@code JsonSerialize} is rejected.
 *       Other annotations, and annotations on keys, cause a warning. A mix-in for the class turns this check off.
 * </ul>
 */
public final class JsonCodecs {
    private JsonCodecs() {}
    /**
     * Returns a codec with the default settings. {@link Codecs#json} returns the same kind of codec.
     *
     * @param <T> the type of the objects
     * @param type the class of the objects
     * @return a JSON codec
     */
    public static <T> Codec<T> of(Class<T> type) {
        return DefaultJsonCodec.of(type);
    }
    /**
     * Returns a codec for a generic type, with the default settings.
     *
     * @param <T> the type of the objects
     * @param type the generic type of the objects
     * @return a JSON codec
     */
    public static <T> Codec<T> of(TypeReference<T> type) {
        return DefaultJsonCodec.of(type.getType());
    }
    /**
     * Returns a codec that uses a custom mapper. The codec does not change the mapper's configuration.
     *
     * @param <T> the type of the objects
     * @param mapper the mapper that writes and reads the JSON
     * @param type the class of the objects
     * @return a JSON codec
     */
    public static <T> Codec<T> of(ObjectMapper mapper, Class<T> type) {
        return new JsonCodec<>(new JsonClasses(new Jackson2Adapter(mapper), false), type);
    }
    /**
     * Returns a codec that uses a custom mapper to store objects of a generic type. The codec does not change the
     * mapper's configuration.
     *
     * @param <T> the type of the objects
     * @param mapper the mapper that writes and reads the JSON
     * @param type the generic type of the objects
     * @return a JSON codec
     */
    public static <T> Codec<T> of(ObjectMapper mapper, TypeReference<T> type) {
        return new JsonCodec<>(new JsonClasses(new Jackson2Adapter(mapper), false), type.getType());
    }
    /**
     * Returns a builder with the default settings, as a starting point for a custom mapper. The settings sort
     * properties, maps and sets, write times as ISO 8601 text, and skip unknown properties when reading.
     *
     * @return a new builder
     */
    public static JsonMapper.Builder mapperBuilder() {
        return JsonMapper.builder()
                // Jackson's default introspector is static, and remembers the application's annotation classes.
                .annotationIntrospector(new JacksonAnnotationIntrospector())
                .addModules(new Jdk8Module(), new JavaTimeModule())
                .addModule(new SimpleModule("elastickv-sorted-sets").setSerializerModifier(new SortedSets()))
                .addModule(new SimpleModule("elastickv-sorted-maps").setSerializerModifier(new SortedMaps()))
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
}
