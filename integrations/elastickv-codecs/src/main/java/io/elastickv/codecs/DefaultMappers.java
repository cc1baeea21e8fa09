package io.elastickv.codecs;

import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.lang.ref.WeakReference;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The mappers of the default JSON codecs for one class. Thread-safe.
 *
 * <p>A mapper remembers every class that it has seen, so a static mapper would keep discarded class loaders alive. A
 * new mapper is slow, however, and applications may create a codec for each request. Codecs therefore share their
 * mappers if they have the same class and the same context class loader, and only the codecs refer to the mappers
 * strongly.
 */
final class DefaultMappers {
    enum Kind {
        /** Jackson 2, which throws an exception for a class that was written for Jackson 3. */
        JACKSON_2,
        /** Jackson 3, which throws an exception for a class that was written for Jackson 2. */
        JACKSON_3,
        /** Ignores the annotations of Jackson 3, as release 0.1.0 did. */
        LEGACY,
        /** Like {@link #LEGACY}, but rejects Jackson 3's {@code JsonSerialize}, which may be there to mask a secret. */
        REFUSING_ONLY_MASKS
    }

    private static final ClassValue<Map<ClassLoader, Reference<DefaultMappers>>> SHARED = new ClassValue<>() {
        @Override
        protected Map<ClassLoader, Reference<DefaultMappers>> computeValue(Class<?> type) {
            return new WeakHashMap<>();
        }
    };

    private final Map<Kind, JsonClasses> mappers = new ConcurrentHashMap<>();

    private DefaultMappers() {}

    static DefaultMappers of(Type type) {
        Class<?> owner = classesIn(type)
                .reduce(Object.class, (a, b) -> depth(b.getClassLoader()) >= depth(a.getClassLoader()) ? b : a);
        ClassLoader context = Thread.currentThread().getContextClassLoader();
        Map<ClassLoader, Reference<DefaultMappers>> byContext = SHARED.get(owner);
        synchronized (byContext) {
            Reference<DefaultMappers> known = byContext.get(context);
            DefaultMappers shared = known == null ? null : known.get();
            if (shared == null) {
                shared = new DefaultMappers();
                // A class of the JDK or of a shared library outlives the application, and must not delay its unloading.
                boolean ofApplication = context != null && context.equals(owner.getClassLoader());
                byContext.put(context, ofApplication ? new SoftReference<>(shared) : new WeakReference<>(shared));
            }
            return shared;
        }
    }

    /** Returns a mapper, which is created on first use. */
    JsonClasses get(Kind kind) {
        return mappers.computeIfAbsent(kind, any -> new JsonClasses(create(kind), true));
    }

    private static JacksonAdapter create(Kind kind) {
        return switch (kind) {
            case JACKSON_2 -> Jackson2Adapter.checking(false);
            case JACKSON_3 -> Jackson3Adapter.checking();
            case LEGACY -> JacksonVersion.TWO.isAvailable() ? Jackson2Adapter.legacy() : Jackson3Adapter.legacy();
            case REFUSING_ONLY_MASKS -> Jackson2Adapter.checking(true);
        };
    }

    private static Stream<Class<?>> classesIn(Type type) {
        if (type instanceof ParameterizedType generic) {
            return Stream.concat(Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()))
                    .flatMap(DefaultMappers::classesIn);
        }
        if (type instanceof GenericArrayType array) {
            return classesIn(array.getGenericComponentType());
        }
        if (type instanceof WildcardType wildcard) {
            return classesIn(wildcard.getUpperBounds()[0]);
        }
        return type instanceof Class<?> plain ? Stream.of(plain) : Stream.empty();
    }

    private static int depth(@Nullable ClassLoader loader) {
        return loader == null ? 0 : 1 + depth(loader.getParent());
    }
}
