package io.elastickv.codecs;

import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes only the components of a record and its annotated methods. Jackson would otherwise treat a helper method such
 * as {@code getFirst()} as a property.
 */
final class RecordComponents extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public List<BeanPropertyWriter> changeProperties(
            SerializationConfig config, BeanDescription type, List<BeanPropertyWriter> writers) {
        if (type.getBeanClass().isRecord()) {
            List<String> components = Stream.of(type.getBeanClass().getRecordComponents())
                    .map(RecordComponent::getName)
                    .toList();
            type.findProperties().stream()
                    .filter(property ->
                            !property.isExplicitlyIncluded() && !components.contains(property.getInternalName()))
                    .forEach(helper ->
                            writers.removeIf(writer -> writer.getName().equals(helper.getName())));
        }
        return writers;
    }
}
