package io.elastickv.embedded.internal.index;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the values that a function's mutable fields and collections had when the index was declared. Most of these
 * inputs are injected once, and two nodes can compare them for as long as none has changed. Thread-safe after the last
 * input has been added.
 */
final class MutableInputs {

    /** Each query reads all elements again. */
    private static final int MAX_ELEMENTS = 10_000;

    /** The behavior of these collections depends only on their elements, and not on a comparator, for example. */
    private static final Set<String> COLLECTIONS = Set.of(
            "java.util.ArrayList",
            "java.util.Arrays$ArrayList",
            "java.util.HashMap",
            "java.util.HashSet",
            "java.util.LinkedHashMap",
            "java.util.LinkedHashSet",
            "java.util.concurrent.ConcurrentHashMap",
            "java.util.concurrent.CopyOnWriteArrayList");

    private final List<Callable<Boolean>> checks = new ArrayList<>();
    private @Nullable String example;
    private volatile boolean changed;

    /** Describes one of the inputs, in words that continue "the function". Returns null if there is no input. */
    @Nullable
    String example() {
        return example;
    }

    /** Reads an accessible field, and remembers its value. */
    @Nullable
    Object addField(Field field, @Nullable Object holder) throws IllegalAccessException {
        Object value = field.get(holder);
        add(
                "reads the field " + field.getDeclaringClass().getName() + "." + field.getName()
                        + ", which is not final",
                () -> isSame(value, field.get(holder)));
        return value;
    }

    /** Remembers and describes the elements of a collection or map. Returns null for any unsupported object. */
    @Nullable
    String addCollection(Object value) {
        String type = value.getClass().getName();
        Object[] elements = COLLECTIONS.contains(type) ? elementsOf(value) : null;
        String text = elements == null || elements.length > MAX_ELEMENTS
                ? null
                : Platform.describeAll(Arrays.asList(elements), false);
        if (text == null) {
            return null;
        }
        add("uses an instance of " + type, () -> Arrays.equals(elements, elementsOf(value)));
        return type + " " + text;
    }

    private void add(String description, Callable<Boolean> check) {
        checks.add(check);
        example = example == null ? description : example;
    }

    /** Returns whether this call or an earlier call has found a change. */
    boolean haveChanged() {
        try {
            for (int i = 0; i < checks.size() && !changed; i++) {
                if (!checks.get(i).call()) {
                    changed = true;
                }
            }
        } catch (Exception e) { // Reading a collection can fail while another thread changes the collection.
            changed = true;
        }
        return changed;
    }

    @SuppressWarnings("ReferenceEquality") // The fields of an equal object would not be the observed fields.
    private static boolean isSame(@Nullable Object before, @Nullable Object now) {
        return before == now || (before != null && Platform.isLiteral(before) && before.equals(now));
    }

    private static Object[] elementsOf(Object value) {
        if (value instanceof Map<?, ?> map) {
            List<Object> parts = new ArrayList<>(map.keySet());
            parts.addAll(map.values());
            return parts.toArray();
        }
        return ((Collection<?>) value).toArray();
    }
}
