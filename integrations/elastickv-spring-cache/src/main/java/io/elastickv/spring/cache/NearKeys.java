package io.elastickv.spring.cache;

import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;

/**
 * Makes immutable copies of cache keys, so that the near cache can find an entry by {@code equals} instead of
 * converting the key to text. The near cache must not keep the application's own key object if the application can
 * still modify that object.
 */
final class NearKeys {
    private static final Set<Class<?>> IMMUTABLE = Set.of(
            String.class,
            Long.class,
            Integer.class,
            Short.class,
            Byte.class,
            Double.class,
            Float.class,
            Boolean.class,
            Character.class,
            BigInteger.class,
            BigDecimal.class,
            UUID.class,
            Locale.class,
            Currency.class);

    /** Immutable key classes of Spring Data, which is not a dependency of this module. */
    private static final Set<String> IMMUTABLE_NAMES =
            Set.of("org.springframework.data.domain.PageRequest", "org.springframework.data.domain.Sort");

    private NearKeys() {}

    /** Returns an immutable object that equals the key, or null if no such object can be made. */
    static @Nullable Object copy(Object key) {
        if (isImmutable(key)) {
            return key;
        }
        if (key instanceof List<?> list) {
            return copyAll(list);
        }
        if (key instanceof Set<?> set) {
            List<@Nullable Object> elements = copyAll(set);
            return elements == null ? null : new HashSet<>(elements);
        }
        if (key.getClass() == SimpleKey.class
                && new DirectFieldAccessor(key).getPropertyValue("params") instanceof Object[] arguments) {
            List<@Nullable Object> copies = copyAll(Arrays.asList(arguments));
            return copies == null ? null : new SimpleKey(copies.toArray());
        }
        return null;
    }

    private static @Nullable List<@Nullable Object> copyAll(Collection<?> elements) {
        List<@Nullable Object> copies = new ArrayList<>(elements.size());
        for (Object element : elements) {
            Object copy = element == null ? null : copy(element);
            if (element != null && copy == null) {
                return null;
            }
            copies.add(copy);
        }
        return copies;
    }

    private static boolean isImmutable(@Nullable Object value) {
        if (value == null || value instanceof Enum<?>) {
            return true;
        }
        if (value instanceof Optional<?> optional) {
            return isImmutable(optional.orElse(null));
        }
        Class<?> type = value.getClass();
        return IMMUTABLE.contains(type)
                || IMMUTABLE_NAMES.contains(type.getName())
                || type.getPackageName().equals("java.time")
                || (type.isRecord() && isImmutableRecord(value));
    }

    private static boolean isImmutableRecord(Object record) {
        var fields = new DirectFieldAccessor(record);
        for (RecordComponent component : record.getClass().getRecordComponents()) {
            if (!isImmutable(fields.getPropertyValue(component.getName()))) {
                return false;
            }
        }
        // Accept only a record with the compiler-generated equals, which is final. A handwritten equals might ignore a
        // component. Two keys that differ only in that component would then share an entry in the near cache, but have
        // separate entries in the cluster.
        return Modifier.isFinal(
                ClassUtils.getMethod(record.getClass(), "equals", Object.class).getModifiers());
    }
}
