package io.elastickv.embedded.internal.index;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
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

    /** The checks of the inputs that have not changed so far. A field is one input, however many objects have it. */
    private final Map<Object, List<Callable<Boolean>>> checks = new ConcurrentHashMap<>();

    private int inputs;
    private @Nullable String example;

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
                field,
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
        add(new Object(), "uses an instance of " + type, () -> Arrays.equals(elements, elementsOf(value)));
        return type + " " + text;
    }

    private void add(Object input, String description, Callable<Boolean> check) {
        checks.computeIfAbsent(input, _ -> new ArrayList<>()).add(check);
        inputs = checks.size();
        example = example == null ? description : example;
    }

    /** Returns whether this call or an earlier call has found a change. */
    boolean haveChanged() {
        return countChanged() > 0;
    }

    /** Returns the number of inputs in which this call or an earlier call has found a change. */
    int countChanged() {
        checks.values().removeIf(ofInput -> ofInput.stream().anyMatch(MutableInputs::fails));
        return inputs - checks.size();
    }

    private static boolean fails(Callable<Boolean> check) {
        try {
            return !check.call();
        } catch (Exception e) { // Reading a collection can fail while another thread changes the collection.
            return true;
        }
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
