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
import java.util.concurrent.ConcurrentHashMap;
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
 * <p>This class finds out by experiment which fields a cache key's {@code equals} ignores. For each field in turn, it
 * makes a copy of the key with that field unset (null, zero or false). If the copy still equals the key, the field is
 * not needed to identify the key. Such a field is left out of the result, and also stays unset while the remaining
 * fields are tested.
 *
 * <p>Leaving fields out never makes two unequal cache keys look the same. This class leaves a field out only after
 * confirming that the reduced copy still equals the original key. So if two keys are reduced to the same fields and
 * values, both keys equal the same reduced copy. Because {@code equals} is transitive, the two keys then equal each
 * other.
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
            return layoutOf(type);
        }
    };

    /**
     * Replaces {@link #LAYOUTS} for classes that may outlive this library, whose class loader they would keep alive.
     */
    private static final Map<Class<?>, Optional<Layout>> LASTING_LAYOUTS = new ConcurrentHashMap<>();

    private ComparedFields() {}

    private static Optional<Layout> layoutOf(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            Arrays.stream(owner.getDeclaredFields())
                    .filter(field -> !Modifier.isStatic(field.getModifiers()))
                    .sorted(Comparator.comparing(Field::getName))
                    .forEach(fields::add);
        }
        // The method of() goes through a key's fields in this order, and discards each field that equals can do
        // without. Put transient fields first, because they often just cache a value that is computed from other
        // fields. If equals can work from either, the cached value is then discarded and its source is kept.
        fields.sort(Comparator.comparing(field -> !Modifier.isTransient(field.getModifiers())));
        return ownerOfEquals(type) != Object.class && fields.stream().allMatch(Field::trySetAccessible)
                ? Optional.of(new Layout(new SpringObjenesis().getInstantiatorOf(type), fields))
                : Optional.empty();
    }

    static Class<?> ownerOfEquals(Class<?> type) {
        return ClassUtils.getMethod(type, "equals", Object.class).getDeclaringClass();
    }

    /**
     * Returns the fields that the key's {@code equals} compares, together with the values of the fields. Fields whose
     * value is null, zero or false are omitted. If the key is compared by identity or has unreadable fields, the result
     * is an empty optional.
     */
    static Optional<Map<Field, Object>> of(Object key) {
        Class<?> type = key.getClass();
        Optional<Layout> known = ClassUtils.isCacheSafe(type, ComparedFields.class.getClassLoader())
                ? LASTING_LAYOUTS.computeIfAbsent(type, ComparedFields::layoutOf)
                : LAYOUTS.get(type);
        Layout layout = known.orElse(null);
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
