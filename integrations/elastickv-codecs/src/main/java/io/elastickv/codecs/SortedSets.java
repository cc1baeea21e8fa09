package io.elastickv.codecs;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ContainerSerializer;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import com.fasterxml.jackson.databind.ser.impl.StringCollectionSerializer;
import com.fasterxml.jackson.databind.ser.std.CollectionSerializer;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Writes sets in the order of their elements' JSON. That of {@code Set.of} differs from one JVM to the next. */
final class SortedSets extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;
    private static final JsonFactory JSON = new JsonFactory();

    @Override
    public JsonSerializer<?> modifyCollectionSerializer(
            SerializationConfig config, CollectionType type, BeanDescription description, JsonSerializer<?> usual) {
        if (type.isTypeOrSubTypeOf(EnumSet.class)) {
            // Its own serializer takes no other collection, and it must be written as any equal set is.
            return new Sorting(new CollectionSerializer(type.getContentType(), false, null, null));
        }
        boolean plain = usual instanceof CollectionSerializer || usual instanceof StringCollectionSerializer;
        return plain && type.isTypeOrSubTypeOf(Set.class) ? new Sorting(usual) : usual;
    }

    private static final class Sorting extends ContainerSerializer<Set<?>> implements ContextualSerializer {
        private final JsonSerializer<Object> usual;

        @SuppressWarnings("unchecked") // It is one that takes any collection.
        Sorting(JsonSerializer<?> usual) {
            super(Set.class, false);
            this.usual = (JsonSerializer<Object>) usual;
        }

        @Override
        public JavaType getContentType() {
            return usual instanceof ContainerSerializer<?> it ? it.getContentType() : TypeFactory.unknownType();
        }

        @Override
        public @Nullable JsonSerializer<?> getContentSerializer() {
            return null;
        }

        @Override
        public boolean hasSingleElement(Set<?> set) {
            return set.size() == 1;
        }

        @Override
        protected ContainerSerializer<?> _withValueTypeSerializer(TypeSerializer types) {
            return usual instanceof ContainerSerializer<?> it ? new Sorting(it.withValueTypeSerializer(types)) : this;
        }

        @Override
        public JsonSerializer<?> createContextual(SerializerProvider provider, BeanProperty property)
                throws JsonMappingException {
            return new Sorting(provider.handlePrimaryContextualization(usual, property));
        }

        @Override
        public boolean isEmpty(SerializerProvider provider, Set<?> set) {
            return set.isEmpty();
        }

        @Override
        public void serialize(Set<?> set, JsonGenerator out, SerializerProvider provider) throws IOException {
            Map<Object, String> texts = new HashMap<>();
            for (Object element : set) {
                var text = new StringWriter();
                try (JsonGenerator alone = JSON.createGenerator(text).setCodec(out.getCodec())) {
                    // A provider of its own, as one remembers which objects with ids it has written.
                    var fresh = out.getCodec() instanceof ObjectMapper mapper
                            ? mapper.getSerializerProviderInstance()
                            : provider;
                    usual.serialize(Collections.singleton(element), alone, fresh);
                }
                texts.put(element, text.toString());
            }
            usual.serialize(
                    set.stream()
                            .sorted(Comparator.comparing(element -> texts.getOrDefault(element, "")))
                            .toList(),
                    out,
                    provider);
        }

        @Override
        public void serializeWithType(Set<?> set, JsonGenerator out, SerializerProvider provider, TypeSerializer types)
                throws IOException {
            // The class of the set is written too, so it cannot be replaced by a sorted list.
            usual.serializeWithType(set, out, provider, types);
        }
    }
}
