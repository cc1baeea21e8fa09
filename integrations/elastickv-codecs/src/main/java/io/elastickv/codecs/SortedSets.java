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
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Writes the elements of a set sorted by their JSON, because the iteration order of a set can differ between JVMs. */
final class SortedSets extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;
    private static final JsonFactory JSON = new JsonFactory();

    @Override
    public JsonSerializer<?> modifyCollectionSerializer(
            SerializationConfig config, CollectionType type, BeanDescription description, JsonSerializer<?> usual) {
        if (type.isTypeOrSubTypeOf(EnumSet.class)) {
            // An EnumSet must be sorted like any other set, so that equal sets produce equal JSON. Jackson's EnumSet
            // serializer does not accept a sorted list, so use the general collection serializer.
            return new Sorting(new CollectionSerializer(type.getContentType(), false, null, null), null);
        }
        boolean plain = usual instanceof CollectionSerializer || usual instanceof StringCollectionSerializer;
        return plain && type.isTypeOrSubTypeOf(Set.class) ? new Sorting(usual, null) : usual;
    }

    private static final class Sorting extends ContainerSerializer<Set<?>> implements ContextualSerializer {
        private final JsonSerializer<Object> usual;
        private final @Nullable BeanProperty property;

        @SuppressWarnings("unchecked") // The wrapped serializer accepts any collection.
        Sorting(JsonSerializer<?> usual, @Nullable BeanProperty property) {
            super(Set.class, false);
            this.property = property;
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
            return usual instanceof ContainerSerializer<?> it
                    ? new Sorting(it.withValueTypeSerializer(types), property)
                    : this;
        }

        @Override
        public JsonSerializer<?> createContextual(SerializerProvider provider, BeanProperty property)
                throws JsonMappingException {
            return new Sorting(provider.handlePrimaryContextualization(usual, property), property);
        }

        @Override
        public boolean isEmpty(SerializerProvider provider, Set<?> set) {
            return set.isEmpty();
        }

        @Override
        public void serialize(Set<?> set, JsonGenerator out, SerializerProvider provider) throws IOException {
            JsonOrder order =
                    provider.getAttribute(JsonOrder.class) instanceof JsonOrder known ? known : new JsonOrder();
            provider.setAttribute(JsonOrder.class, order);
            List<Object> elements = order.sorted(set, property, element -> textOf(element, out, provider, order));
            usual.serialize(elements, out, provider);
        }

        private String textOf(Object element, JsonGenerator out, SerializerProvider provider, JsonOrder order)
                throws IOException {
            var text = new StringWriter();
            try (JsonGenerator alone = JSON.createGenerator(text).setCodec(out.getCodec())) {
                // This text is used only for sorting, so write it with a separate SerializerProvider. A provider
                // remembers each object that has a Jackson object ID, and writes only the ID when the object occurs
                // again. If sorting used the real provider, the real output would contain the ID but not the object.
                var fresh = out.getCodec() instanceof ObjectMapper mapper
                        ? mapper.getSerializerProviderInstance()
                        : provider;
                fresh.setAttribute(JsonOrder.class, order);
                usual.serialize(Collections.singleton(element), alone, fresh);
            }
            return text.toString();
        }

        @Override
        public void serializeWithType(Set<?> set, JsonGenerator out, SerializerProvider provider, TypeSerializer types)
                throws IOException {
            // This serializer normally sorts a set by handing Jackson a sorted list in its place. That does not work
            // here, because serializeWithType writes the collection's class name into the JSON, and would write the
            // list's class name. So leave the set unsorted.
            usual.serializeWithType(set, out, provider, types);
        }
    }
}
