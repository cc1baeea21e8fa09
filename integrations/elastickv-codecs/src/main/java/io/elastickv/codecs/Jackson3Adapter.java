package io.elastickv.codecs;

import java.lang.annotation.Annotation;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;

/** Adapts a mapper of Jackson 3. */
final class Jackson3Adapter implements JacksonAdapter {
    /** Only creates parsers, and so never sees a class of the application. */
    private static final ObjectMapper PARSERS = Jackson3Codecs.mapperBuilder().build();

    private final ObjectMapper mapper;

    Jackson3Adapter(ObjectMapper mapper) {
        this.mapper = mapper;
    }

    static JacksonAdapter checking() {
        return withDefaults(new VersionCheck());
    }

    static JacksonAdapter legacy() {
        return withDefaults(new OnlyJackson2Annotations());
    }

    private static Jackson3Adapter withDefaults(JacksonAnnotationIntrospector annotations) {
        return new Jackson3Adapter(Jackson3Codecs.mapperBuilder()
                .annotationIntrospector(annotations)
                .build());
    }

    /** Returns the scalars of a JSON text by their paths. Strings start with a quotation mark. */
    static Map<String, String> leaves(byte[] json) {
        Map<String, String> leaves = new HashMap<>();
        try (JsonParser parser = PARSERS.createParser(json)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token.isScalarValue()) {
                    leaves.put(
                            parser.streamReadContext().pathAsPointer().toString(),
                            token == JsonToken.VALUE_STRING ? '"' + parser.getString() : parser.getString());
                }
            }
        }
        return leaves;
    }

    @Override
    public JacksonVersion version() {
        return JacksonVersion.THREE;
    }

    @Override
    public String typeName(Type type) {
        return mapper.constructType(type).toCanonical();
    }

    @Override
    public Binding bind(Type type) {
        JavaType resolved = mapper.constructType(type);
        ObjectWriter writer = Jackson3Serializers.writerOf(mapper).forType(resolved);
        ObjectReader reader = mapper.readerFor(resolved);
        return new Binding(writer::writeValueAsBytes, reader::readValue);
    }

    @Override
    public @Nullable String text(Object value) {
        try {
            return Jackson3Serializers.writerOf(mapper).writeValueAsString(value);
        } catch (JacksonException e) {
            return null;
        }
    }

    @Override
    public Bean inspect(Class<?> type) {
        SerializationConfig config = mapper.serializationConfig();
        ClassIntrospector introspector = config.classIntrospectorInstance();
        JavaType resolved = mapper.constructType(type);
        AnnotatedClass info = introspector.introspectClassAnnotations(resolved);
        BeanDescription bean = introspector.introspectForSerialization(resolved, info);
        List<AnnotatedMember> members = new ArrayList<>();
        info.fields().forEach(field -> members.add(new AnnotatedMember(field.getMember(), field::getAnnotation)));
        info.memberMethods()
                .forEach(method -> members.add(new AnnotatedMember(method.getMember(), method::getAnnotation)));
        Map<String, String> properties = new HashMap<>();
        bean.findProperties().forEach(property -> properties.put(property.getName(), property.getInternalName()));
        var ignored = config.getDefaultPropertyIgnorals(type, info);
        return new Bean(
                info::getAnnotation,
                members,
                properties,
                ignored != null ? ignored.getIgnored() : Set.of(),
                bean.findJsonValueAccessor() != null);
    }

    @Override
    public List<Class<? extends Annotation>> customizingAnnotations() {
        return List.of(JsonSerialize.class, JsonDeserialize.class);
    }

    @Override
    public boolean isIgnorable(Class<?> type) {
        SerializationConfig config = mapper.serializationConfig();
        AnnotatedClass info = config.classIntrospectorInstance().introspectClassAnnotations(mapper.constructType(type));
        return Boolean.TRUE.equals(config.getAnnotationIntrospector().isIgnorableType(config, info));
    }

    @Override
    public boolean hasMixIn(Class<?> type) {
        return mapper.serializationConfig().findMixInClassFor(type) != null;
    }

    @Override
    public boolean isTree(@Nullable Object value) {
        return value instanceof JsonNode;
    }

    @Override
    public @Nullable String safeMessage(Throwable failure) {
        if (failure instanceof InvalidDefinitionException invalid) {
            return invalid.getOriginalMessage() + ". Change the class or add Jackson annotations.";
        }
        return failure instanceof StreamConstraintsException limit ? limit.getOriginalMessage() : null;
    }

    /** Checks each class when Jackson first creates a serializer or deserializer for the class. */
    private static final class VersionCheck extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public Object findSerializer(MapperConfig<?> config, Annotated element) {
            return super.findSerializer(config, checked(element));
        }

        @Override
        public Object findKeySerializer(MapperConfig<?> config, Annotated element) {
            return super.findKeySerializer(config, checked(element));
        }

        @Override
        public Object findDeserializer(MapperConfig<?> config, Annotated element) {
            return super.findDeserializer(config, checked(element));
        }

        @Override
        public Object findKeyDeserializer(MapperConfig<?> config, Annotated element) {
            return super.findKeyDeserializer(config, checked(element));
        }

        private static Annotated checked(Annotated element) {
            if (element instanceof AnnotatedClass) {
                JacksonVersion.THREE.requireSupport(element.getRawType());
            }
            return element;
        }
    }

    /**
     * Makes a Jackson 3 mapper apply only the annotations that Jackson 2 would also apply. For example, Jackson 3's
     * {@code JsonSerialize} is ignored unless the class also has Jackson 2's {@code JsonSerialize}.
     */
    private static final class OnlyJackson2Annotations extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        protected <A extends Annotation> @Nullable A _findAnnotation(Annotated element, Class<A> kind) {
            Class<?> owner = element instanceof tools.jackson.databind.introspect.AnnotatedMember member
                    ? member.getDeclaringClass()
                    : element.getRawType();
            return JacksonVersion.TWO.ignoredIn(owner).contains(kind.getSimpleName())
                    ? null
                    : super._findAnnotation(element, kind);
        }
    }
}
