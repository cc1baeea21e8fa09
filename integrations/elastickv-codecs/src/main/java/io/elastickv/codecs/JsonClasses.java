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
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import java.lang.annotation.Annotation;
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

/**
 * Determines which fields of a class must survive a round trip through JSON. Fields that the application excludes on
 * purpose, with {@code transient} or a Jackson annotation, are left out. Thread-safe.
 */
final class JsonClasses {
    /**
     * Annotations with which the application omits a property or controls its JSON form. A property that has one of
     * these annotations is not compared after the round trip through JSON.
     */
    private static final List<Class<? extends Annotation>> EXCLUDING = List.of(
            JsonIgnore.class,
            JsonIgnoreProperties.class,
            JsonIncludeProperties.class,
            JsonView.class,
            JacksonInject.class,
            JsonBackReference.class,
            JsonRawValue.class,
            JsonSerialize.class,
            JsonDeserialize.class);

    /**
     * Jackson annotations with which the application may deliberately make a value differ after a round trip through
     * JSON, for example by rounding a time or omitting an empty list.
     */
    private static final List<Class<? extends Annotation>> ADJUSTING = List.of(
            JsonFormat.class,
            JsonInclude.class,
            JsonSetter.class,
            JsonAutoDetect.class,
            JsonSerialize.class,
            JsonDeserialize.class);

    /**
     * A field that holds state.
     *
     * @param property whether Jackson knows a property of this name
     * @param exact whether the value must be preserved, rather than only its type
     * @param getter the getter through which Jackson reads the field, if the getter has the type of the field
     */
    record State(
            Field field,
            boolean property,
            boolean exact,
            @Nullable Method getter) {}

    /**
     * The description of a class.
     *
     * @param opaque whether the class belongs to the JDK or has fields that reflection cannot read
     */
    record Shape(List<State> states, boolean opaque, boolean overridesEquals) {}

    private final ObjectMapper mapper;
    private final boolean exact;
    private final Map<Class<?>, Shape> shapes = new ConcurrentHashMap<>();

    /** @param exact false if the application configured the mapper, which may then change values on purpose */
    JsonClasses(ObjectMapper mapper, boolean exact) {
        this.mapper = mapper;
        this.exact = exact;
    }

    ObjectMapper mapper() {
        return mapper;
    }

    boolean isExact() {
        return exact;
    }

    Shape of(Class<?> type) {
        return shapes.computeIfAbsent(type, this::describe);
    }

    static boolean isJdk(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
    }

    private Shape describe(Class<?> type) {
        if (isJdk(type)) {
            return new Shape(List.of(), true, overridesEquals(type));
        }
        SerializationConfig config = mapper.getSerializationConfig();
        BeanDescription bean = config.introspect(mapper.constructType(type));
        AnnotatedClass info = bean.getClassInfo();
        Set<String> excluded = new HashSet<>();
        Set<String> adjusted = new HashSet<>();
        List<AnnotatedMember> members = new ArrayList<>();
        info.fields().forEach(members::add);
        info.memberMethods().forEach(members::add);
        for (AnnotatedMember member : members) {
            JsonProperty property = member.getAnnotation(JsonProperty.class);
            if (hasAny(member, EXCLUDING) || (property != null && property.access() != JsonProperty.Access.AUTO)) {
                excluded.add(stem(member.getName()));
            } else if (hasAny(member, ADJUSTING)) {
                adjusted.add(stem(member.getName()));
            }
        }
        JsonIgnoreProperties.Value names = config.getDefaultPropertyIgnorals(type, info);
        Set<String> ignored = names != null ? names.getIgnored() : Set.of();
        ignored.forEach(name -> excluded.add(stem(name)));
        Set<String> properties = new HashSet<>();
        Map<String, Method> getters = new HashMap<>();
        for (var property : bean.findProperties()) {
            (ignored.contains(property.getName()) ? excluded : properties).add(stem(property.getInternalName()));
        }
        for (AnnotatedMethod method : info.memberMethods()) {
            if (method.getParameterCount() == 0 && properties.contains(stem(method.getName()))) {
                getters.put(stem(method.getName()), method.getAnnotated());
            }
        }
        boolean exactClass = !hasAny(info, ADJUSTING)
                && !info.hasAnnotation(JsonIncludeProperties.class)
                && bean.findJsonValueAccessor() == null;

        List<State> states = new ArrayList<>();
        for (Field field : instanceFields(type)) {
            String name = stem(field.getName());
            if (excluded.contains(name) || isIgnorable(field.getType())) {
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
                    field, properties.contains(name), exactClass && !adjusted.contains(name), usable ? getter : null));
        }
        return new Shape(List.copyOf(states), false, overridesEquals(type));
    }

    private boolean isIgnorable(Class<?> type) {
        SerializationConfig config = mapper.getSerializationConfig();
        AnnotatedClass info = config.introspectClassAnnotations(type).getClassInfo();
        return Boolean.TRUE.equals(config.getAnnotationIntrospector().isIgnorableType(info));
    }

    private static List<Field> instanceFields(Class<?> type) {
        return Stream.<Class<?>>iterate(type, next -> !isJdk(next), Class::getSuperclass)
                .flatMap(declaring -> Stream.of(declaring.getDeclaredFields()))
                .filter(field -> !field.isSynthetic()
                        && !Modifier.isStatic(field.getModifiers())
                        && !Modifier.isTransient(field.getModifiers()))
                .toList();
    }

    private static boolean hasAny(Annotated element, List<Class<? extends Annotation>> annotations) {
        return annotations.stream().anyMatch(element::hasAnnotation);
    }

    /**
     * Returns a member's name in lower case and without a get, set or is prefix, so that a field, its getter and its
     * setter yield the same text.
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
