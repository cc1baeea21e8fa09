package io.elastickv.spring.cache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.internal.ObjectStreams;
import java.io.IOException;
import java.io.InvalidObjectException;
import java.io.ObjectStreamException;
import java.io.Serializable;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializationFailedException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Stores values with Java serialization. Records are supported even if they do not implement {@link Serializable}: the
 * codec then stores the record's class and components. The usual result types of an application therefore need no
 * custom codec.
 */
final class SerializedValues implements Codec<Object> {
    // The class loader is looked up on the thread that creates the codec. Values may later be deserialized on the
    // node's threads, whose class loader may not see the application's classes.
    private final DeserializingConverter reader = new DeserializingConverter(ClassUtils.getDefaultClassLoader());

    @Override
    public Bytes encode(Object value) {
        Bytes encoded;
        try {
            encoded = Bytes.copyOf(ObjectStreams.write(value, SerializedValues::replaceRecord));
        } catch (IOException e) {
            throw new SerializationFailedException(
                    "A " + value.getClass().getName() + " cannot be cached. Make the value and its parts records or"
                            + " Serializable, or choose a codec with CacheSettings.withValues.",
                    e);
        }
        // A value that can be serialized but not deserialized is rejected before it is stored.
        var _ = decode(encoded);
        return encoded;
    }

    @Override
    public Object decode(Bytes bytes) {
        return Objects.requireNonNull(reader.convert(bytes.toByteArray()), "The value would be deserialized as null.");
    }

    @Override
    public String typeName() {
        return "Serializable";
    }

    private static Object replaceRecord(Object value) {
        if (!(value instanceof Record) || value instanceof Serializable) {
            return value;
        }
        var fields = new DirectFieldAccessor(value);
        List<String> names = componentNames(value.getClass());
        return new StoredRecord(
                value.getClass(),
                String.join(",", names),
                names.stream().map(fields::getPropertyValue).toArray());
    }

    private static List<String> componentNames(Class<?> type) {
        return Arrays.stream(type.getRecordComponents())
                .map(RecordComponent::getName)
                .toList();
    }

    /** The serialized form of a record. The name and the fields of this class are part of the stored format. */
    private static final class StoredRecord implements Serializable {
        private static final long serialVersionUID = 1L;

        private final Class<?> type;
        private final String names;

        @SuppressWarnings("serial") // The stream replaces or rejects a component that is not serializable.
        private final Object[] components;

        StoredRecord(Class<?> type, String names, Object[] components) {
            this.type = type;
            this.names = names;
            this.components = components;
        }

        private Object readResolve() throws ObjectStreamException {
            if (!type.isRecord() || !names.equals(String.join(",", componentNames(type)))) {
                throw new InvalidObjectException("The components of " + type.getName() + " have changed.");
            }
            Class<?>[] types = Arrays.stream(type.getRecordComponents())
                    .map(RecordComponent::getType)
                    .toArray(Class<?>[]::new);
            try {
                return ReflectionUtils.accessibleConstructor(type, types).newInstance(components);
            } catch (ReflectiveOperationException e) {
                var invalid = new InvalidObjectException("The constructor of " + type.getName() + " has failed.");
                invalid.initCause(e);
                throw invalid;
            }
        }
    }
}
