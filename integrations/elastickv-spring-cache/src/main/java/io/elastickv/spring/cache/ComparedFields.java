package io.elastickv.spring.cache;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.objenesis.instantiator.ObjectInstantiator;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the fields of a key that its {@code equals} method compares. The other fields must not be part of the stored
 * key, because an eviction with an equal object would then miss the entry.
 *
 * <p>A field is left out if a copy of the key without that field still equals the key. Each copy also lacks the fields
 * that were left out before. The remaining fields therefore suffice to build an equal object, and two keys that are not
 * equal cannot have the same result.
 */
final class ComparedFields {
    private record Layout(ObjectInstantiator<?> instantiator, List<Field> fields) {}

    /** Empty for a class that does not override {@code equals}, or that has a field that cannot be accessed. */
    private static final ClassValue<Optional<Layout>> LAYOUTS = new ClassValue<>() {
        @Override
        protected Optional<Layout> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
                Arrays.stream(owner.getDeclaredFields())
                        .filter(field -> !Modifier.isStatic(field.getModifiers()))
                        .sorted(Comparator.comparing(Field::getName))
                        .forEach(fields::add);
            }
            // Transient fields are tried first, because they often hold a result that is derived from other fields.
            fields.sort(Comparator.comparing(field -> !Modifier.isTransient(field.getModifiers())));
            return ownerOfEquals(type) != Object.class && fields.stream().allMatch(Field::trySetAccessible)
                    ? Optional.of(new Layout(new SpringObjenesis().getInstantiatorOf(type), fields))
                    : Optional.empty();
        }
    };

    private ComparedFields() {}

    static Class<?> ownerOfEquals(Class<?> type) {
        return ClassUtils.getMethod(type, "equals", Object.class).getDeclaringClass();
    }

    /**
     * Returns the compared fields that are not null, zero or false, with their values. The result is empty if the key
     * is compared by identity, or if its fields cannot be read.
     */
    static Optional<Map<Field, Object>> of(Object key) {
        Layout layout = LAYOUTS.get(key.getClass()).orElse(null);
        if (layout == null) {
            return Optional.empty();
        }
        Map<Field, Object> values = new LinkedHashMap<>();
        for (Field field : layout.fields) {
            Object value = ReflectionUtils.getField(field, key);
            if (value != null && !Objects.equals(value, defaultOf(field.getType()))) {
                values.put(field, value);
            }
        }
        if (!equalsCopy(key, layout, values, null)) {
            return Optional.empty();
        }
        for (Field field : List.copyOf(values.keySet())) {
            if (equalsCopy(key, layout, values, field)) {
                values.remove(field);
            }
        }
        return Optional.of(values);
    }

    private static boolean equalsCopy(Object key, Layout layout, Map<Field, Object> values, @Nullable Field omitted) {
        Object copy = layout.instantiator.newInstance();
        values.forEach((field, value) -> {
            if (!field.equals(omitted)) {
                ReflectionUtils.setField(field, copy, value);
            }
        });
        try {
            return key.equals(copy);
        } catch (RuntimeException e) {
            // The method has failed on the missing field, so the method uses that field.
            return false;
        }
    }

    private static @Nullable Object defaultOf(Class<?> type) {
        return type.isPrimitive() ? Array.get(Array.newInstance(type, 1), 0) : null;
    }
}
