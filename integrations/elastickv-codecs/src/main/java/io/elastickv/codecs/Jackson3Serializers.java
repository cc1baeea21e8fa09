package io.elastickv.codecs;

import java.io.StringWriter;
import java.lang.reflect.RecordComponent;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JacksonSerializable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.jdk.CollectionSerializer;
import tools.jackson.databind.ser.jdk.MapSerializer;
import tools.jackson.databind.ser.jdk.StringCollectionSerializer;
import tools.jackson.databind.ser.std.StdContainerSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.util.TokenBuffer;

/** Does for Jackson 3 what {@link SortedSets}, {@link SortedMaps} and {@link RecordComponents} do for Jackson 2. */
final class Jackson3Serializers extends ValueSerializerModifier {
    private static final long serialVersionUID = 1L;

    /**
     * Returns a writer that makes the mapper available to the serializer for sets. Jackson 3 itself does not pass the
     * mapper to serializers.
     */
    static ObjectWriter writerOf(ObjectMapper mapper) {
        return mapper.writer().withAttribute(Jackson3Serializers.class, mapper);
    }

    @Override
    public ValueSerializer<?> modifyCollectionSerializer(
            SerializationConfig config,
            CollectionType type,
            BeanDescription.Supplier description,
            ValueSerializer<?> usual) {
        if (type.isTypeOrSubTypeOf(EnumSet.class)) {
            // Jackson's EnumSet serializer does not accept a sorted list.
            return new SetSerializer(new CollectionSerializer(type.getContentType(), false, null, null), null);
        }
        boolean plain = usual instanceof CollectionSerializer || usual instanceof StringCollectionSerializer;
        return plain && type.isTypeOrSubTypeOf(Set.class) ? new SetSerializer(usual, null) : usual;
    }

    @Override
    public ValueSerializer<?> modifyMapSerializer(
            SerializationConfig config, MapType type, BeanDescription.Supplier description, ValueSerializer<?> usual) {
        if (usual.getClass() != MapSerializer.class) {
            return usual;
        }
        Object filterId = config.getAnnotationIntrospector().findFilterId(config, description.getClassInfo());
        return new SortingMapSerializer((MapSerializer) usual, filterId, false);
    }

    @Override
    public List<BeanPropertyWriter> changeProperties(
            SerializationConfig config, BeanDescription.Supplier description, List<BeanPropertyWriter> writers) {
        Class<?> type = description.getBeanClass();
        if (type.isRecord()) {
            List<String> components = Stream.of(type.getRecordComponents())
                    .map(RecordComponent::getName)
                    .toList();
            description.get().findProperties().stream()
                    .filter(property ->
                            !property.isExplicitlyIncluded() && !components.contains(property.getInternalName()))
                    .forEach(helper ->
                            writers.removeIf(writer -> writer.getName().equals(helper.getName())));
        }
        return writers;
    }

    private static final class SetSerializer extends StdContainerSerializer<Set<?>> {
        private final ValueSerializer<Object> usual;

        @SuppressWarnings("unchecked") // The wrapped serializer accepts any collection.
        SetSerializer(ValueSerializer<?> usual, @Nullable BeanProperty property) {
            super(Set.class, property);
            this.usual = (ValueSerializer<Object>) usual;
        }

        @Override
        public JavaType getContentType() {
            return usual instanceof StdContainerSerializer<?> it ? it.getContentType() : TypeFactory.unknownType();
        }

        @Override
        public @Nullable ValueSerializer<?> getContentSerializer() {
            return null;
        }

        @Override
        public boolean hasSingleElement(Set<?> set) {
            return set.size() == 1;
        }

        @Override
        public boolean isEmpty(SerializationContext context, Set<?> set) {
            return set.isEmpty();
        }

        @Override
        protected StdContainerSerializer<?> _withValueTypeSerializer(TypeSerializer types) {
            return usual instanceof StdContainerSerializer<?> it
                    ? new SetSerializer(it.withValueTypeSerializer(types), _property)
                    : this;
        }

        @Override
        public ValueSerializer<?> createContextual(SerializationContext context, BeanProperty property) {
            return new SetSerializer(context.handlePrimaryContextualization(usual, property), property);
        }

        @Override
        public void serialize(Set<?> set, JsonGenerator out, SerializationContext context) {
            JsonOrder order =
                    context.getAttribute(JsonOrder.class) instanceof JsonOrder known ? known : new JsonOrder();
            context.setAttribute(JsonOrder.class, order);
            List<Object> elements = order.sorted(set, _property, element -> textOf(element, context, order));
            usual.serialize(elements, out, context);
        }

        private String textOf(Object element, SerializationContext context, JsonOrder order) {
            var alone = new Alone(usual, element);
            if (context.getAttribute(Jackson3Serializers.class) instanceof ObjectMapper mapper) {
                // This text is used only for sorting, so write it in a separate serialization context. A context
                // remembers each object that has a Jackson object ID, and writes only the ID when the object occurs
                // again. If sorting used the real context, the real output would contain the ID but not the object.
                return writerOf(mapper).withAttribute(JsonOrder.class, order).writeValueAsString(alone);
            }
            var text = new StringWriter();
            try (JsonGenerator out = context.createGenerator(text)) {
                alone.serialize(out, context);
            }
            return text.toString();
        }

        @Override
        public void serializeWithType(
                Set<?> set, JsonGenerator out, SerializationContext context, TypeSerializer types) {
            // Write the set unsorted. Here the JSON includes the collection's class name, so writing a sorted list
            // instead of the set would record the wrong class.
            usual.serializeWithType(set, out, context, types);
        }
    }

    /** Writes one element as the only element of a set. */
    private record Alone(ValueSerializer<Object> serializer, Object element) implements JacksonSerializable {
        @Override
        public void serialize(JsonGenerator out, SerializationContext context) {
            serializer.serialize(Collections.singleton(element), out, context);
        }

        @Override
        public void serializeWithType(JsonGenerator out, SerializationContext context, TypeSerializer types) {
            serialize(out, context);
        }
    }

    /** Jackson requires a subclass of its map serializer to override every method that copies the serializer. */
    private static final class SortingMapSerializer extends MapSerializer {
        SortingMapSerializer(MapSerializer source, @Nullable Object filterId, boolean sortKeys) {
            super(source, filterId, sortKeys);
        }

        private SortingMapSerializer(
                MapSerializer source, TypeSerializer types, Object suppressedValue, boolean suppressNulls) {
            super(source, types, suppressedValue, suppressNulls);
        }

        private SortingMapSerializer(
                MapSerializer source,
                BeanProperty property,
                ValueSerializer<?> keys,
                ValueSerializer<?> values,
                Set<String> ignored,
                Set<String> included) {
            super(source, property, keys, values, ignored, included);
        }

        @Override
        protected MapSerializer withResolved(
                BeanProperty property,
                ValueSerializer<?> keys,
                ValueSerializer<?> values,
                Set<String> ignored,
                Set<String> included,
                boolean sortKeys) {
            return new SortingMapSerializer(
                    new SortingMapSerializer(this, property, keys, values, ignored, included), _filterId, sortKeys);
        }

        @Override
        public MapSerializer withFilterId(Object filterId) {
            return new SortingMapSerializer(this, filterId, _sortKeys);
        }

        @Override
        public MapSerializer withContentInclusion(Object suppressedValue, boolean suppressNulls) {
            return new SortingMapSerializer(this, _valueTypeSerializer, suppressedValue, suppressNulls);
        }

        @Override
        protected MapSerializer _withValueTypeSerializer(TypeSerializer types) {
            return new SortingMapSerializer(this, types, _suppressableValue, _suppressNulls);
        }

        @Override
        protected Map<?, ?> _orderEntries(Map<?, ?> map, JsonGenerator out, SerializationContext context) {
            if (JsonOrder.hasNaturalOrder(map)) {
                try {
                    return map instanceof SortedMap || _hasNullKey(map)
                            ? super._orderEntries(map, out, context)
                            : new TreeMap<Object, Object>(map);
                } catch (ClassCastException e) {
                    // The keys belong to different classes, which cannot be compared with each other.
                    return JsonOrder.sortedByName(map, key -> nameOf(key, context));
                }
            }
            return JsonOrder.sortedByName(map, key -> nameOf(key, context));
        }

        private String nameOf(Object key, SerializationContext context) {
            try (TokenBuffer buffer = context.bufferForValueConversion()) {
                buffer.writeStartObject();
                _keySerializer.serialize(key, buffer, context);
                return String.valueOf(buffer.streamWriteContext().currentName());
            }
        }
    }
}
