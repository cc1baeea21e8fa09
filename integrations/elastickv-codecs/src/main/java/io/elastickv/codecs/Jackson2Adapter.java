package io.elastickv.codecs;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Adapts a mapper of Jackson 2. */
final class Jackson2Adapter implements JacksonAdapter {
    private final ObjectMapper mapper;

    Jackson2Adapter(ObjectMapper mapper) {
        this.mapper = mapper;
    }

    static JacksonAdapter legacy() {
        return new Jackson2Adapter(JsonCodecs.mapperBuilder().build());
    }

    static JacksonAdapter checking(boolean onlyMasks) {
        return new Jackson2Adapter(JsonCodecs.mapperBuilder()
                .annotationIntrospector(new VersionCheck(onlyMasks))
                .build());
    }

    @Override
    public JacksonVersion version() {
        return JacksonVersion.TWO;
    }

    @Override
    public String typeName(Type type) {
        return mapper.constructType(type).toCanonical();
    }

    @Override
    public Binding bind(Type type) {
        JavaType resolved = mapper.constructType(type);
        ObjectWriter writer = mapper.writerFor(resolved);
        ObjectReader reader = mapper.readerFor(resolved);
        return new Binding(value -> write(writer, value), json -> read(reader, json));
    }

    private static byte[] write(ObjectWriter writer, Object value) {
        try {
            return writer.writeValueAsBytes(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static @Nullable Object read(ObjectReader reader, byte[] json) {
        try {
            return reader.readValue(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public @Nullable String text(Object value) {
        try {
            return mapper.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            return null;
        }
    }

    @Override
    public Bean inspect(Class<?> type) {
        SerializationConfig config = mapper.getSerializationConfig();
        BeanDescription bean = config.introspect(mapper.constructType(type));
        AnnotatedClass info = bean.getClassInfo();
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
        SerializationConfig config = mapper.getSerializationConfig();
        AnnotatedClass info = config.introspectClassAnnotations(type).getClassInfo();
        return Boolean.TRUE.equals(config.getAnnotationIntrospector().isIgnorableType(info));
    }

    @Override
    public boolean hasMixIn(Class<?> type) {
        return mapper.findMixInClassFor(type) != null;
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

        private final boolean onlyMasks;

        VersionCheck(boolean onlyMasks) {
            this.onlyMasks = onlyMasks;
        }

        @Override
        public Object findSerializer(Annotated element) {
            return super.findSerializer(checked(element));
        }

        @Override
        public Object findKeySerializer(Annotated element) {
            return super.findKeySerializer(checked(element));
        }

        @Override
        public Object findDeserializer(Annotated element) {
            return super.findDeserializer(checked(element));
        }

        @Override
        public Object findKeyDeserializer(Annotated element) {
            return super.findKeyDeserializer(checked(element));
        }

        private Annotated checked(Annotated element) {
            if (element instanceof AnnotatedClass && onlyMasks) {
                JacksonVersion.TWO.requireSupportForMasks(element.getRawType());
            } else if (element instanceof AnnotatedClass) {
                JacksonVersion.TWO.requireSupport(element.getRawType());
            }
            return element;
        }
    }
}
