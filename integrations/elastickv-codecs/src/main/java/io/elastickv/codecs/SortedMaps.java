package io.elastickv.codecs;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.MapSerializer;
import com.fasterxml.jackson.databind.type.MapType;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sorts a map whose keys are not comparable, such as {@code Locale} or {@code Currency} keys. The entries are sorted by
 * the text that each key has in the JSON. Jackson itself sorts only comparable keys and fails on all other keys.
 */
final class SortedMaps extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonSerializer<?> modifyMapSerializer(
            SerializationConfig config, MapType type, BeanDescription description, JsonSerializer<?> standard) {
        return standard.getClass() == MapSerializer.class
                ? new Sorting(
                        (MapSerializer) standard,
                        config.getAnnotationIntrospector().findFilterId(description.getClassInfo()),
                        false)
                : standard;
    }

    /** Jackson requires a subclass of its map serializer to override every method that copies the serializer. */
    private static final class Sorting extends MapSerializer {
        private static final long serialVersionUID = 1L;

        Sorting(MapSerializer source, @Nullable Object filterId, boolean sortKeys) {
            super(source, filterId, sortKeys);
        }

        private Sorting(MapSerializer source, TypeSerializer types, Object suppressedValue, boolean suppressNulls) {
            super(source, types, suppressedValue, suppressNulls);
        }

        private Sorting(
                MapSerializer source,
                BeanProperty property,
                JsonSerializer<?> keys,
                JsonSerializer<?> values,
                Set<String> ignored,
                Set<String> included) {
            super(source, property, keys, values, ignored, included);
        }

        @Override
        public MapSerializer withResolved(
                BeanProperty property,
                JsonSerializer<?> keys,
                JsonSerializer<?> values,
                Set<String> ignored,
                Set<String> included,
                boolean sortKeys) {
            return new Sorting(new Sorting(this, property, keys, values, ignored, included), _filterId, sortKeys);
        }

        @Override
        public MapSerializer withFilterId(Object filterId) {
            return new Sorting(this, filterId, _sortKeys);
        }

        @Override
        public MapSerializer withContentInclusion(Object suppressedValue, boolean suppressNulls) {
            return new Sorting(this, _valueTypeSerializer, suppressedValue, suppressNulls);
        }

        @Override
        public MapSerializer _withValueTypeSerializer(TypeSerializer types) {
            return new Sorting(this, types, _suppressableValue, _suppressNulls);
        }

        @Override
        protected Map<?, ?> _orderEntries(Map<?, ?> map, JsonGenerator out, SerializerProvider provider)
                throws IOException {
            if (JsonOrder.hasNaturalOrder(map)) {
                try {
                    return super._orderEntries(map, out, provider);
                } catch (ClassCastException e) {
                    // The keys belong to different classes, which cannot be compared with each other.
                    return sortedByName(map, provider);
                }
            }
            return sortedByName(map, provider);
        }

        private Map<?, ?> sortedByName(Map<?, ?> map, SerializerProvider provider) throws IOException {
            return JsonOrder.sortedByName(map, key -> nameOf(key, provider));
        }

        private String nameOf(Object key, SerializerProvider provider) throws IOException {
            try (TokenBuffer buffer = provider.bufferForValueConversion()) {
                buffer.writeStartObject();
                _keySerializer.serialize(key, buffer, provider);
                return String.valueOf(buffer.getOutputContext().getCurrentName());
            }
        }
    }
}
