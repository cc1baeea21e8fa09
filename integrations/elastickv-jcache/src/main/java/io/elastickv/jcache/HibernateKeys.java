package io.elastickv.jcache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.shared.Hashes;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;

/**
 * Gives Hibernate's cache keys the same bytes in every JVM. The serialized form does not, for two reasons. A key stores
 * its hash code, and the hash code of an enum differs between JVMs. Also, two equal parts of a key are serialized
 * differently if they are the same instance.
 */
final class HibernateKeys {
    private static final String UNSUPPORTED = " This version of Hibernate is not supported.";
    private static final Set<Class<?>> SIMPLE_IDS = Set.of(Long.class, Integer.class, String.class, UUID.class);

    private HibernateKeys() {}

    static boolean isKey(Object key) {
        return key.getClass().getName().startsWith("org.hibernate.cache.");
    }

    /** Returns the object to store for one of Hibernate's keys, which is the key itself or a digest of its parts. */
    static Object portable(Object key, Function<Object, Bytes> encoder) {
        if (key.getClass().getSimpleName().equals("BasicCacheKeyImplementation")) {
            Object id = requireNonNull(field(key, "id"));
            if (SIMPLE_IDS.contains(id.getClass()) && id.hashCode() == key.hashCode()) {
                return key; // Instances of earlier releases share these entries during an upgrade.
            }
        }
        MessageDigest digest = Hashes.sha256();
        add(key, encoder, digest);
        return "sha256:" + HexFormat.of().formatHex(digest.digest());
    }

    private static void add(@Nullable Object part, Function<Object, Bytes> encoder, MessageDigest digest) {
        if (part == null) {
            digest.update((byte) 0);
        } else if (part instanceof Object[] parts) {
            digest.update((parts.length + "[").getBytes(UTF_8));
            Stream.of(parts).forEach(element -> add(element, encoder, digest));
        } else if (isKey(part) || part.getClass().getName().endsWith("$ParameterBindingsMementoImpl")) {
            Class<?> parent = part.getClass().getSuperclass();
            if (parent != Object.class && parent != Record.class) {
                // The digest would omit the inherited fields, so different keys could share an entry.
                throw new CacheException("Cannot compare the keys of " + part.getClass() + "." + UNSUPPORTED);
            }
            digest.update((part.getClass().getSimpleName() + "{").getBytes(UTF_8));
            Stream.of(part.getClass().getDeclaredFields())
                    .filter(field ->
                            !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers()))
                    .map(Field::getName)
                    .filter(name -> !name.equals("hashCode"))
                    .sorted()
                    .forEach(name -> add(field(part, name), encoder, digest));
        } else {
            Bytes bytes = encoder.apply(part);
            digest.update((bytes.length() + ":").getBytes(UTF_8));
            digest.update(bytes.toByteArray());
        }
    }

    /** Reads a field of one of Hibernate's serializable classes, most of which have no accessors. */
    static @Nullable Object field(Object object, String name) {
        try {
            Field field = object.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(object);
        } catch (ReflectiveOperationException e) {
            throw new CacheException(
                    "Cannot read the field " + name + " of " + object.getClass().getName() + "." + UNSUPPORTED, e);
        }
    }
}
