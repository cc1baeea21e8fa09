package io.elastickv.spring.cache;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.shared.Hashes;
import java.io.File;
import java.lang.reflect.Field;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Currency;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Converts cache keys to text. Equal keys get the same text, and different keys get different texts.
 *
 * <p>Neither {@code toString} nor Java serialization is suitable for cache keys. With {@code toString}, the different
 * argument lists ("a, b", "c") and ("a", "b, c") get the same text. With Java serialization, equal keys can get
 * different bytes, because the bytes depend on object identity.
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

    private static final Pattern ESCAPE = Pattern.compile("%\\p{XDigit}{2}");

    private CacheKeys() {}

    static String text(@Nullable Object key) {
        try {
            return convert(key);
        } catch (StackOverflowError e) {
            throw new IllegalArgumentException(
                    "A cache key cannot contain itself. Use a key expression or a KeyGenerator.");
        }
    }

    private static String convert(@Nullable Object key) {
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
            return group("set", set.stream().map(CacheKeys::convert).sorted());
        }
        if (key instanceof SimpleKey) {
            // SimpleKey has no getter for the method arguments, so read the private field. The field's name is unlikely
            // to change, because the field is part of the serialized form of SimpleKey.
            return "arguments:" + convert(new DirectFieldAccessor(key).getPropertyValue("params"));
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
        // Keep these conversions last. Earlier releases stored keys with the conversions above. If a conversion below
        // took precedence, the same key would get a different text, and its stored entry would no longer be found.
        return jdkText(key)
                .or(() -> springDataText(key))
                .or(() -> fieldsText(key))
                .orElseThrow(() -> new IllegalArgumentException("A cache key cannot contain an object of " + type
                        + ", because the object is compared by identity or its fields cannot be read. Implement equals,"
                        + " or use a record, a key expression or a KeyGenerator."));
    }

    private static Optional<String> fieldsText(Object key) {
        return ComparedFields.of(key)
                .map(fields -> group(
                        key.getClass().getName(),
                        fields.entrySet().stream()
                                .flatMap(field -> Stream.of(nameOf(field.getKey(), key), field.getValue()))));
    }

    /** Qualifies the name of an inherited field, because a subclass may declare a field with the same name. */
    private static String nameOf(Field field, Object key) {
        Class<?> owner = field.getDeclaringClass();
        return owner == key.getClass() ? field.getName() : owner.getName() + "." + field.getName();
    }

    /** Returns a short replacement for a text that is too long for a key of the store. */
    static String digest(String text) {
        byte[] hash = Hashes.sha256().digest(text.getBytes(UTF_8));
        return "sha256:" + HexFormat.of().formatHex(hash);
    }

    @SuppressWarnings("JavaUtilDate") // Applications use dates as keys.
    private static Optional<String> jdkText(Object key) {
        if (key instanceof Map<?, ?> map) {
            return Optional.of(
                    group("map", map.entrySet().stream().map(CacheKeys::convert).sorted()));
        }
        if (key instanceof Map.Entry<?, ?> entry) {
            return parts("entry", entry.getKey(), entry.getValue());
        }
        if (key instanceof Optional<?> optional) {
            return Optional.of(group("optional", optional.stream()));
        }
        if (key instanceof OptionalInt || key instanceof OptionalLong || key instanceof OptionalDouble) {
            return parts("optional-number", key.toString());
        }
        if (key instanceof Date date) {
            // A java.sql.Timestamp also has nanoseconds, and the other SQL types do not support toInstant.
            return key.getClass().getName().equals("java.sql.Timestamp")
                    ? parts("timestamp", date.toInstant())
                    : parts("date", date.getTime());
        }
        if (key instanceof Calendar calendar) {
            return parts(
                    "calendar",
                    calendar.getCalendarType(),
                    calendar.getTimeInMillis(),
                    calendar.getTimeZone().getID(),
                    calendar.getFirstDayOfWeek(),
                    calendar.getMinimalDaysInFirstWeek());
        }
        if (key instanceof URI uri) {
            return uriText(uri);
        }
        if (key instanceof Class<?> type) {
            return parts("class", type.getName());
        }
        if (key instanceof Path path && !path.getFileSystem().equals(FileSystems.getDefault())) {
            // The same path can exist in several archives.
            return parts("path", path.toString(), path.toUri().toString());
        }
        if (key instanceof Path || key instanceof File) {
            return parts(key instanceof Path ? "path" : "file", key.toString());
        }
        return key instanceof Charset charset ? parts("charset", charset.name()) : Optional.empty();
    }

    /** Follows {@link URI#equals}, which ignores the case of the scheme, the host and escape sequences. */
    private static Optional<String> uriText(URI uri) {
        Stream<@Nullable String> rest = uri.isOpaque()
                ? Stream.of(uri.getRawSchemeSpecificPart(), uri.getRawFragment())
                : Stream.of(
                        uri.getHost() == null ? uri.getRawAuthority() : uri.getRawUserInfo(),
                        uri.getRawPath(),
                        uri.getRawQuery(),
                        uri.getRawFragment());
        return parts(
                "uri",
                lowerCase(uri.getScheme()),
                lowerCase(uri.getHost()),
                uri.getPort(),
                rest.map(CacheKeys::withLowerCaseEscapes).toList());
    }

    private static @Nullable String lowerCase(@Nullable String text) {
        return text == null ? null : text.toLowerCase(Locale.ROOT);
    }

    private static @Nullable String withLowerCaseEscapes(@Nullable String text) {
        return text == null
                ? null
                : ESCAPE.matcher(text).replaceAll(escape -> escape.group().toLowerCase(Locale.ROOT));
    }

    /** Reads the paging and sorting types of Spring Data by reflection, because Spring Data is optional. */
    private static Optional<String> springDataText(Object key) {
        Class<?> comparing = ComparedFields.ownerOfEquals(key.getClass());
        if (comparing != Object.class && !comparing.getName().startsWith("org.springframework.data.")) {
            // An application's own subtype may compare more than the standard properties.
            return Optional.empty();
        }
        Optional<Class<?>> pageable = springDataType(key, "Pageable");
        if (pageable.isPresent()) {
            return Boolean.TRUE.equals(call(pageable.get(), key, "isPaged"))
                    ? properties(pageable.get(), key, "getOffset", "getPageSize", "getSort")
                    : properties(pageable.get(), key, "getSort");
        }
        if (springDataType(key, "Sort").isPresent()) {
            return Optional.of(group("Sort", StreamSupport.stream(((Iterable<?>) key).spliterator(), false)));
        }
        return springDataType(key, "Sort$Order")
                .flatMap(order ->
                        properties(order, key, "getProperty", "getDirection", "isIgnoreCase", "getNullHandling"))
                .or(() -> springDataType(key, "Limit")
                        .flatMap(limit -> Boolean.TRUE.equals(call(limit, key, "isLimited"))
                                ? properties(limit, key, "max")
                                : properties(limit, key)));
    }

    private static Optional<Class<?>> springDataType(Object key, String name) {
        String fullName = "org.springframework.data.domain." + name;
        return supertypes(key.getClass())
                .filter(type -> type.getName().equals(fullName))
                .findFirst();
    }

    private static Stream<Class<?>> supertypes(Class<?> type) {
        Stream<Class<?>> direct =
                Stream.concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()));
        return Stream.concat(Stream.of(type), direct.flatMap(CacheKeys::supertypes));
    }

    private static Optional<String> properties(Class<?> type, Object key, String... getters) {
        return Optional.of(group(type.getSimpleName(), Arrays.stream(getters).map(getter -> call(type, key, getter))));
    }

    private static @Nullable Object call(Class<?> type, Object key, String getter) {
        return ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, getter), key);
    }

    private static Optional<String> parts(String kind, @Nullable Object... parts) {
        return Optional.of(group(kind, Arrays.stream(parts)));
    }

    private static String group(String kind, Stream<?> parts) {
        return parts.map(CacheKeys::convert).collect(Collectors.joining(",", kind + "(", ")"));
    }
}
