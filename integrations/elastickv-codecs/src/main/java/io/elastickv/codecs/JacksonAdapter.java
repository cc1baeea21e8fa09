package io.elastickv.codecs;

import java.lang.annotation.Annotation;
import java.lang.reflect.Member;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The operations that the JSON codecs need from a mapper of Jackson 2 or Jackson 3. Thread-safe. */
interface JacksonAdapter {
    /** Writes and reads one type. The functions throw unchecked exceptions. */
    record Binding(Function<Object, byte[]> writer, Function<byte[], @Nullable Object> reader) {}

    /** Looks up an annotation as Jackson sees it, including inherited annotations, mix-ins and bundles. */
    interface Annotations {
        @Nullable
        Annotation get(Class<? extends Annotation> kind);
    }

    /** A field or a method. */
    record AnnotatedMember(Member member, Annotations annotations) {}

    /**
     * What Jackson knows about a class.
     *
     * @param properties the Java name of each property, by the property's JSON name
     * @param ignored the JSON names that the class ignores
     */
    record Bean(
            Annotations annotations,
            List<AnnotatedMember> members,
            Map<String, String> properties,
            Set<String> ignored,
            boolean hasJsonValue) {}

    JacksonVersion version();

    String typeName(Type type);

    Binding bind(Type type);

    /** Returns the JSON of any object, or null if Jackson cannot write the object. */
    @Nullable
    String text(Object value);

    Bean inspect(Class<?> type);

    /** Returns this version's {@code JsonSerialize} and {@code JsonDeserialize} annotations. */
    List<Class<? extends Annotation>> customizingAnnotations();

    boolean isIgnorable(Class<?> type);

    /** Returns whether the mapper replaces the annotations of a class with those of a mix-in. */
    boolean hasMixIn(Class<?> type);

    boolean isTree(@Nullable Object value);

    /**
     * Returns Jackson's message for a failure if the message only describes a type or a limit. For all other failures,
     * returns null, because those messages may contain the application's data.
     */
    @Nullable
    String safeMessage(Throwable failure);
}
