package io.elastickv.codecs;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonView;
import io.elastickv.codecs.JacksonAdapter.AnnotatedMember;
import io.elastickv.codecs.JacksonAdapter.Annotations;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which fields of a class must keep their values when an object is written as JSON and read back. Fields
 * that the application excludes on purpose, with {@code transient} or a Jackson annotation, do not have to.
 * Thread-safe.
 */
final class JsonClasses {
    private static final Logger LOG = LoggerFactory.getLogger(JsonClasses.class);

    /**
     * The annotations with which an application omits a property from the JSON or controls the property's format. The
     * codec normally checks that each property is unchanged after being written and read back. That check skips
     * properties with these annotations.
     */
    private static final List<Class<? extends Annotation>> EXCLUDING = List.of(
            JsonIgnore.class,
            JsonIgnoreProperties.class,
            JsonIncludeProperties.class,
            JsonView.class,
            JacksonInject.class,
            JsonBackReference.class,
            JsonRawValue.class);

    /**
     * The Jackson annotations that may change a value on purpose when the value is written as JSON and read back. For
     * example, an annotation may round a time or omit an empty list.
     */
    private static final List<Class<? extends Annotation>> ADJUSTING =
            List.of(JsonFormat.class, JsonInclude.class, JsonSetter.class, JsonAutoDetect.class);

    /**
     * A field that holds state.
     *
     * @param property whether Jackson knows a property of this name
     * @param exact whether the value must be preserved, rather than only its type
     * @param getter the getter that Jackson calls to read the field; present only if the getter's return type is the
     *     field's type
     * @param accessor a method without parameters that has the field's name, such as {@code balance()}
     */
    record State(
            Field field,
            boolean property,
            boolean exact,
            @Nullable Method getter,
            @Nullable Method accessor) {
        /** Returns whether code outside the class has no direct way to see the field, as with a cache or a flag. */
        boolean isInternal() {
            return !property && accessor == null && Modifier.isPrivate(field.getModifiers());
        }
    }

    /**
     * The description of a class.
     *
     * @param opaque whether the class belongs to the JDK or has fields that reflection cannot read
     */
    record Shape(List<State> states, boolean opaque, boolean overridesEquals) {}

    private final JacksonAdapter jackson;
    private final boolean exact;
    private final Map<Class<?>, Shape> shapes = new ConcurrentHashMap<>();
    private final Set<AnnotatedElement> warned = ConcurrentHashMap.newKeySet();

    /** @param exact false if the application configured the mapper, which may then change values on purpose */
    JsonClasses(JacksonAdapter jackson, boolean exact) {
        this.jackson = jackson;
        this.exact = exact;
    }

    JacksonAdapter jackson() {
        return jackson;
    }

    boolean isExact() {
        return exact;
    }

    Shape of(Class<?> type) {
        return shapes.computeIfAbsent(type, this::describe);
    }

    /** Logs once that the application's own mapper ignores the annotations of the other Jackson version on a class. */
    void warnOfIgnoredAnnotations(Class<?> type) {
        if (ownMapperIgnoresAnnotationsOf(type) && warned.add(type)) {
            LOG.warn("{}", WrongJacksonException.describe(jackson.version(), type));
        }
    }

    /** Logs once for each field that the field's value is not stored. */
    void warnOfLostField(Field field) {
        if (warned.add(field)) {
            LOG.warn(
                    "The private field {} of {} is not stored as JSON, and has another value after a read. Add a getter"
                            + " or @JsonProperty to store the field, or mark the field transient.",
                    field.getName(),
                    field.getDeclaringClass().getName());
        }
    }

    private boolean ownMapperIgnoresAnnotationsOf(Class<?> type) {
        return !exact && !jackson.version().ignoredIn(type).isEmpty() && !jackson.hasMixIn(type);
    }

    static boolean isJdk(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
    }

    private Shape describe(Class<?> type) {
        if (isJdk(type)) {
            return new Shape(List.of(), true, overridesEquals(type));
        }
        if (ownMapperIgnoresAnnotationsOf(type)
                && jackson.version().ignoredIn(type).contains(JacksonVersion.SERIALIZE)) {
            // The mapper would ignore the class's custom serializer. That serializer might mask sensitive data, so
            // reject the value instead of storing the data unmasked.
            throw new IllegalArgumentException(
                    "Cannot store the value as JSON: " + WrongJacksonException.describe(jackson.version(), type));
        }
        warnOfIgnoredAnnotations(type);
        JacksonAdapter.Bean bean = jackson.inspect(type);
        List<Class<? extends Annotation>> customizing = jackson.customizingAnnotations();
        Set<String> excluded = new HashSet<>();
        Set<String> adjusted = new HashSet<>();
        for (AnnotatedMember member : bean.members()) {
            Annotations annotations = member.annotations();
            if (hasAny(annotations, EXCLUDING)
                    || hasAny(annotations, customizing)
                    || (annotations.get(JsonProperty.class) instanceof JsonProperty property
                            && property.access() != JsonProperty.Access.AUTO)) {
                excluded.add(stem(member.member().getName()));
            } else if (hasAny(annotations, ADJUSTING)) {
                adjusted.add(stem(member.member().getName()));
            }
        }
        bean.ignored().forEach(name -> excluded.add(stem(name)));
        Set<String> properties = new HashSet<>();
        bean.properties()
                .forEach((json, java) -> (bean.ignored().contains(json) ? excluded : properties).add(stem(java)));
        Map<String, Method> getters = new HashMap<>();
        for (AnnotatedMember member : bean.members()) {
            if (member.member() instanceof Method method
                    && method.getParameterCount() == 0
                    && properties.contains(stem(method.getName()))) {
                getters.put(stem(method.getName()), method);
            }
        }
        boolean exactClass = !hasAny(bean.annotations(), ADJUSTING)
                && !hasAny(bean.annotations(), customizing)
                && bean.annotations().get(JsonIncludeProperties.class) == null
                && !bean.hasJsonValue();
        List<State> states = new ArrayList<>();
        for (Field field : instanceFields(type)) {
            String name = stem(field.getName());
            if (excluded.contains(name) || jackson.isIgnorable(field.getType())) {
                continue;
            }
            if (!field.trySetAccessible()) {
                return new Shape(List.of(), true, overridesEquals(type));
            }
            Method getter = getters.get(name);
            boolean usable = getter != null
                    && getter.getName().startsWith("get")
                    && getter.getGenericReturnType().equals(field.getGenericType())
                    && getter.trySetAccessible();
            states.add(new State(
                    field,
                    properties.contains(name),
                    exactClass && !adjusted.contains(name),
                    usable ? getter : null,
                    accessorOf(field)));
        }
        return new Shape(List.copyOf(states), false, overridesEquals(type));
    }

    private static @Nullable Method accessorOf(Field field) {
        return Stream.of(field.getDeclaringClass().getDeclaredMethods())
                .filter(method -> method.getParameterCount() == 0
                        && method.getReturnType() != void.class
                        && !Modifier.isPrivate(method.getModifiers())
                        && !Modifier.isStatic(method.getModifiers())
                        && stem(method.getName()).equals(stem(field.getName()))
                        && method.trySetAccessible())
                .findFirst()
                .orElse(null);
    }

    private static List<Field> instanceFields(Class<?> type) {
        return Stream.<Class<?>>iterate(type, next -> !isJdk(next), Class::getSuperclass)
                .flatMap(declaring -> Stream.of(declaring.getDeclaredFields()))
                .filter(field -> !field.isSynthetic()
                        && !Modifier.isStatic(field.getModifiers())
                        && !Modifier.isTransient(field.getModifiers()))
                .toList();
    }

    private static boolean hasAny(Annotations element, List<Class<? extends Annotation>> annotations) {
        return annotations.stream().anyMatch(kind -> element.get(kind) != null);
    }

    /**
     * Returns the name of a field or method in lower case and without the prefix "get", "set" or "is". For example,
     * {@code name}, {@code getName} and {@code setName} all yield "name".
     */
    private static String stem(String member) {
        return member.replaceFirst("^(get|set|is)(?=\\p{Lu})", "").toLowerCase(Locale.ROOT);
    }

    private static boolean overridesEquals(Class<?> type) {
        try {
            return type.getMethod("equals", Object.class).getDeclaringClass() != Object.class;
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(type + " has no equals method", e);
        }
    }
}
