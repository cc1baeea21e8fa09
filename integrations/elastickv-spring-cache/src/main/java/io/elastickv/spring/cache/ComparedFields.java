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
 * Finds out which fields of a cache key the key's {@code equals} method compares. Only those fields may go into the
 * stored key. If another field were stored, two equal keys could be stored differently, and an eviction could miss the
 * entry.
 *
 * <p>The fields are found by experiment. This class copies the key, leaves one field of the copy unset, and calls
 * {@code equals}. If the copy still equals the key, the field is dropped and stays unset in all further copies.
 *
 * <p>Dropping the fields that {@code equals} ignores never makes two unequal keys look the same. Suppose that keys A
 * and B have the same remaining fields, with the same values. Let C be a copy with only those fields. While dropping
 * fields, this class has checked that C equals A and that C equals B. Since {@code equals} is transitive, A equals B.
 */
final class ComparedFields {
    private record Layout(ObjectInstantiator<?> instantiator, List<Field> fields) {}

    /**
     * The fields of each key class. The optional is empty if the class does not override {@code equals}, or if one of
     * the fields is inaccessible.
     */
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
            // Put the transient fields first, so that they are the first candidates to be left out of the stored key. A
            // transient field often only caches a value that is computed from other fields.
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
     * Returns the fields that the key's {@code equals} compares, together with the values of the fields. Fields whose
     * value is null, zero or false are omitted. If the key is compared by identity or has unreadable fields, the result
     * is an empty optional.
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
            // equals has thrown an exception because the field is unset in the copy. That shows that equals uses the
            // field.
            return false;
        }
    }

    private static @Nullable Object defaultOf(Class<?> type) {
        return type.isPrimitive() ? Array.get(Array.newInstance(type, 1), 0) : null;
    }
}
