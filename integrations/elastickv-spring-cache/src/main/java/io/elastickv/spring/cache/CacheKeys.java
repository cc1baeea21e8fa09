package io.elastickv.spring.cache;

import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Arrays;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ObjectUtils;

/**
 * Converts cache keys to text, so that two keys have the same text exactly when the keys are equal. The usual
 * conversions do not guarantee this. {@code toString} confuses the arguments ("a, b", "c") with ("a", "b, c"), and Java
 * serialization depends on object identity.
 */
final class CacheKeys {
    private static final List<Class<?>> PRINTABLE = List.of(
            Number.class,
            Boolean.class,
            Character.class,
            UUID.class,
            TemporalAccessor.class,
            TemporalAmount.class,
            ZoneId.class,
            Locale.class,
            Currency.class);

    private CacheKeys() {}

    static String text(@Nullable Object key) {
        if (key == null) {
            return "null";
        }
        if (key instanceof String string) {
            return string.length() + ":" + string;
        }
        if (key instanceof Enum<?> constant) {
            return group(constant.getDeclaringClass().getName(), Stream.of(constant.name()));
        }
        if (key instanceof List<?> list) {
            return group("list", list.stream());
        }
        if (key instanceof Set<?> set) {
            return group("set", set.stream().map(CacheKeys::text).sorted());
        }
        if (key instanceof SimpleKey) {
            // SimpleKey has no getter for its arguments, so read the private field. The field is part of the serialized
            // form of SimpleKey, so its name is stable.
            return "arguments:" + text(new DirectFieldAccessor(key).getPropertyValue("params"));
        }
        Class<?> type = key.getClass();
        if (type.isArray()) {
            return group("array", Arrays.stream(ObjectUtils.toObjectArray(key)));
        }
        if (type.isRecord()) {
            var fields = new DirectFieldAccessor(key);
            return group(
                    type.getName(),
                    Arrays.stream(type.getRecordComponents()).map(part -> fields.getPropertyValue(part.getName())));
        }
        if (PRINTABLE.stream().anyMatch(printable -> printable.isAssignableFrom(type))) {
            return group(type.getName(), Stream.of(key.toString()));
        }
        throw new IllegalArgumentException("A cache key cannot contain an object of " + type
                + ". Use a record, a key expression or a KeyGenerator.");
    }

    private static String group(String kind, Stream<?> parts) {
        return parts.map(CacheKeys::text).collect(Collectors.joining(",", kind + "(", ")"));
    }
}
