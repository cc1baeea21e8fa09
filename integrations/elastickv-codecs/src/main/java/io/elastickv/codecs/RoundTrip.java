package io.elastickv.codecs;

import io.elastickv.codecs.JsonClasses.Shape;
import io.elastickv.codecs.JsonClasses.State;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Compares an object with the copy that was read back from the object's JSON, by walking both object graphs. A reported
 * difference names fields and classes, but never values.
 *
 * <p>Calling {@code equals} would not detect all lost data. Many beans do not override {@code equals}, and a subclass
 * often inherits an {@code equals} that ignores the subclass's fields.
 */
final class RoundTrip {
    /**
     * An original object and the copy that was read back from JSON. If {@code exact} is true, the two objects must have
     * the same values. If {@code exact} is false, only the types must match. If the objects were reached through a
     * field that only its own class can see, {@code internal} is that field, and a difference causes only a warning.
     */
    private record Pair(
            @Nullable Object original,
            @Nullable Object copy,
            boolean exact,
            @Nullable Pair parent,
            String step,
            @Nullable Field internal) {
        String path() {
            Deque<String> steps = new ArrayDeque<>();
            for (Pair pair = this; pair != null; pair = pair.parent) {
                steps.push(pair.step);
            }
            return String.join("", steps);
        }
    }

    private final JsonClasses classes;
    private final Set<Pair> checkedOwners = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Deque<Pair> pending = new ArrayDeque<>();
    /**
     * The deserialized objects that have already been compared. The comparison can reach the same object twice only if
     * the JSON uses Jackson's object IDs or back references.
     */
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    private RoundTrip(JsonClasses classes) {
        this.classes = classes;
    }

    /**
     * Returns a description of the first difference between the original and the copy, or an empty optional if there is
     * no difference.
     */
    static Optional<String> difference(JsonClasses classes, Object original, Object copy) {
        RoundTrip comparison = new RoundTrip(classes);
        comparison.pending.add(new Pair(original, copy, classes.isExact(), null, "value", null));
        while (!comparison.pending.isEmpty()) {
            Pair pair = comparison.pending.pop();
            String problem = comparison.compare(pair);
            if (problem != null && pair.internal != null && comparison.isHidden(pair)) {
                classes.warnOfLostField(pair.internal);
            } else if (problem != null) {
                return Optional.of(pair.path() + " " + problem);
            }
        }
        return Optional.empty();
    }

    /** Returns whether no getter shows the loss of an internal field, so that the copy has the original's JSON. */
    private boolean isHidden(Pair lost) {
        Pair owner = lost;
        while (owner.internal != null && owner.parent != null) {
            owner = owner.parent;
        }
        JacksonAdapter jackson = classes.jackson();
        return !checkedOwners.add(owner)
                || Objects.equals(
                        jackson.text(Objects.requireNonNull(owner.original)),
                        jackson.text(Objects.requireNonNull(owner.copy)));
    }

    /** Compares one pair and queues the parts of the two objects. Returns the problem, or null if there is none. */
    @SuppressWarnings("ReferenceEquality") // Identical objects need no comparison.
    private @Nullable String compare(Pair pair) {
        Object original = pair.original;
        Object copy = pair.copy;
        if (original == copy
                || (classes.jackson().isTree(original) && classes.jackson().isTree(copy))) {
            return null;
        }
        if (original == null || copy == null) {
            // Jackson may read a null back as an empty Optional, an empty AtomicReference or a NullNode. No data is
            // lost in these cases, so they do not count as differences.
            boolean empty = classes.jackson().isTree(copy)
                    || (copy instanceof AtomicReference<?> reference && reference.get() == null)
                    || (copy != null && copy.getClass().getName().startsWith("java.util.Optional"));
            return changedUnless(empty, pair);
        }
        if (original instanceof Optional<?> a && copy instanceof Optional<?> b) {
            queue(pair, "", a.orElse(null), b.orElse(null));
        } else if (original instanceof AtomicReference<?> a && copy instanceof AtomicReference<?> b) {
            queue(pair, "", a.get(), b.get());
        } else if (original instanceof Map.Entry<?, ?> a && copy instanceof Map.Entry<?, ?> b) {
            queue(pair, ".key", a.getKey(), b.getKey());
            queue(pair, ".value", a.getValue(), b.getValue());
        } else if (original instanceof Object[] a && copy instanceof Object[] b) {
            return compareElements(pair, Arrays.asList(a), Arrays.asList(b));
        } else if (original instanceof Collection<?> a && copy instanceof Collection<?> b) {
            return extendsJdkContainer(a)
                    ? compareContainer(pair, a, b, compareElements(pair, a, b))
                    : compareElements(pair, a, b);
        } else if (original instanceof Map<?, ?> a && copy instanceof Map<?, ?> b) {
            return extendsJdkContainer(a)
                    ? compareContainer(pair, a, b, compareEntries(pair, a, b))
                    : compareEntries(pair, a, b);
        } else {
            return compareObjects(pair, original, copy);
        }
        return null;
    }

    private @Nullable String compareElements(Pair pair, Collection<?> original, Collection<?> copy) {
        if (original instanceof Set != copy instanceof Set) {
            return pair.exact ? otherClass(original, copy) : null;
        }
        if (original.size() != copy.size()) {
            return changedUnless(false, pair);
        }
        if (original instanceof Set) {
            match(original, copy, (a, b) -> queue(pair, "[]", a, b));
        } else {
            Iterator<?> copies = copy.iterator();
            original.forEach(element -> queue(pair, "[]", element, copies.next()));
        }
        return null;
    }

    private @Nullable String compareEntries(Pair pair, Map<?, ?> original, Map<?, ?> copy) {
        if (original.size() != copy.size()) {
            return changedUnless(false, pair);
        }
        match(original.keySet(), copy.keySet(), (a, b) -> {
            queue(pair, "[key]", a, b);
            queue(pair, "[]", original.get(a), copy.get(b));
        });
        return null;
    }

    /**
     * Compares the fields that a subclass of a JDK collection or map declares, as in {@code Page extends ArrayList}.
     * Jackson writes only the elements of such a class, so the values of those fields can be lost.
     */
    private @Nullable String compareContainer(Pair pair, Object original, Object copy, @Nullable String problem) {
        if (problem != null || classes.of(original.getClass()).states().isEmpty()) {
            return problem;
        }
        if (original.getClass() == copy.getClass()) {
            return compareFields(pair, original, copy, false);
        }
        List<State> states = classes.of(original.getClass()).states();
        if (!states.stream().allMatch(State::isInternal)) {
            return otherClass(original, copy);
        }
        states.forEach(state -> classes.warnOfLostField(state.field()));
        return null;
    }

    private @Nullable String compareObjects(Pair pair, Object original, Object copy) {
        Shape shape = classes.of(original.getClass());
        if (original.getClass() != copy.getClass() && !isSubstitute(pair, original, copy)) {
            return otherClass(original, copy);
        }
        if (shape.opaque() || original instanceof Enum) {
            return changedUnless(isSameValue(original, copy, shape), pair);
        }
        if (!copy.getClass().isInstance(original) || !visited.add(copy)) {
            return null;
        }
        // Decide whether to ignore the fields that Jackson does not write to JSON (those that are not properties).
        // Losing such a field is harmless if it only caches a result. So ignore those fields if the class's own equals
        // says that the object read back equals the original, and compare them otherwise. Call equals only if the class
        // has a field that Jackson does not write. The call is risky, because a generated equals method overflows the
        // stack on a cyclic object graph.
        boolean equal =
                shape.overridesEquals() && !shape.states().stream().allMatch(State::property) && original.equals(copy);
        return compareFields(pair, original, copy, equal);
    }

    private @Nullable String compareFields(Pair pair, Object original, Object copy, boolean onlyProperties) {
        for (State state : classes.of(copy.getClass()).states()) {
            boolean exact = pair.exact && state.exact();
            if (state.property() || (exact && !onlyProperties)) {
                try {
                    compareField(pair, state, exact, original, copy);
                } catch (ReflectiveOperationException e) {
                    throw new IllegalStateException("Cannot read " + state.field(), e);
                }
            }
        }
        return null;
    }

    private void compareField(Pair pair, State state, boolean exact, Object original, Object copy)
            throws ReflectiveOperationException {
        Field field = state.field();
        Object copied = FieldValues.ofCopy(state, original, copy);
        Object value = FieldValues.expected(classes, state, original, copy, copied);
        if (isSamePlainValue(value, copied)
                || (exact && isPlain(value) && isPlain(copied) && FieldValues.isEquivalent(field, original, copy))) {
            return;
        }
        if (value instanceof Set && copied instanceof List<?> list && isAnyCollection(field.getType())) {
            copied = new LinkedHashSet<>(list);
        }
        // If the class has its own equals, a field that Jackson does not write is compared only after equals has
        // failed.
        boolean mayBeCache = state.isInternal()
                && (extendsJdkContainer(original)
                        || !classes.of(original.getClass()).overridesEquals());
        Field internal = pair.internal == null && mayBeCache ? field : pair.internal;
        pending.push(new Pair(value, copied, exact, pair, "." + field.getName(), internal));
    }

    /** Returns whether a declared type promises only the elements, so that a list may replace a set. */
    private static boolean isAnyCollection(Class<?> type) {
        return type == Collection.class || type == Iterable.class;
    }

    /**
     * Returns whether the deserialized copy is an acceptable replacement for the original, although their classes
     * differ.
     */
    private boolean isSubstitute(Pair pair, Object original, Object copy) {
        if (copy.getClass().isInstance(original)) {
            boolean addsState = classes.of(original.getClass()).states().size()
                    > classes.of(copy.getClass()).states().size();
            return !addsState
                    && (original.getClass().isAnonymousClass() || original.equals(copy) || copy.equals(original));
        }
        return original.equals(copy)
                || (original instanceof CharSequence && copy instanceof CharSequence)
                || (original instanceof Calendar && copy instanceof Calendar)
                || (!pair.exact && original instanceof Number && copy instanceof Number);
    }

    private static boolean isSameValue(Object original, Object copy, Shape shape) {
        if (original instanceof Calendar a && copy instanceof Calendar b) {
            return a.getTimeInMillis() == b.getTimeInMillis();
        }
        // Compare these types by their text. URL.equals would resolve host names, and StringBuilder and AtomicLong do
        // not override equals.
        if (original instanceof URL
                || original instanceof CharSequence
                || (original instanceof Number && !shape.overridesEquals())) {
            return original.toString().equals(copy.toString());
        }
        return Objects.deepEquals(original, copy)
                || copy.equals(original)
                || (!shape.overridesEquals() && !original.getClass().isArray());
    }

    /**
     * Pairs the elements of two sets of the same size. Equal elements are paired first. The remaining elements of each
     * set are then sorted by their JSON and paired in that order.
     */
    private void match(Collection<?> originals, Collection<?> copies, BiConsumer<Object, Object> action) {
        if (originals.size() == 1) {
            action.accept(originals.iterator().next(), copies.iterator().next());
            return;
        }
        Map<Object, Object> unmatchedCopies = new HashMap<>();
        copies.forEach(copy -> unmatchedCopies.put(copy, copy));
        List<Object> unmatched = new ArrayList<>();
        for (Object original : originals) {
            if (unmatchedCopies.containsKey(original)) {
                action.accept(original, unmatchedCopies.remove(original));
            } else {
                unmatched.add(original);
            }
        }
        Iterator<Object> rest = sortedByJson(unmatchedCopies.values()).iterator();
        for (Object original : sortedByJson(unmatched)) {
            if (rest.hasNext()) {
                action.accept(original, rest.next());
            }
        }
    }

    private List<Object> sortedByJson(Collection<Object> elements) {
        var texts = new IdentityHashMap<Object, String>();
        List<Object> sorted = new ArrayList<>(elements);
        sorted.sort(Comparator.comparing(element -> texts.computeIfAbsent(element, this::json)));
        return sorted;
    }

    private String json(Object element) {
        // Return the text by which a set element or map key is sorted, which is normally its JSON. Jackson can write
        // some objects only as map keys, and not as JSON values on their own. For those objects, use toString().
        return Objects.requireNonNullElseGet(classes.jackson().text(element), () -> String.valueOf(element));
    }

    private void queue(Pair parent, String step, @Nullable Object original, @Nullable Object copy) {
        if (!isSamePlainValue(original, copy)) {
            pending.push(new Pair(original, copy, parent.exact, parent, step, parent.internal));
        }
    }

    /**
     * Returns whether both objects are equal strings or equal numbers. Most fields and elements of a large value are of
     * these types, and this check avoids queueing them for a full comparison.
     */
    private static boolean isSamePlainValue(@Nullable Object original, @Nullable Object copy) {
        return isPlain(original) && Objects.equals(original, copy);
    }

    private static boolean isPlain(@Nullable Object value) {
        return value instanceof String || value instanceof Number;
    }

    private static boolean extendsJdkContainer(Object container) {
        Class<?> base = container.getClass();
        while (!JsonClasses.isJdk(base)) {
            base = base.getSuperclass();
        }
        return base != container.getClass() && base != Object.class && !Modifier.isAbstract(base.getModifiers());
    }

    private static @Nullable String changedUnless(boolean same, Pair pair) {
        return same || !pair.exact
                ? null
                : "would not be read back as it was written. Give Jackson access to the field with a getter and a"
                        + " setter or with @JsonProperty, or exclude the field with @JsonIgnore or transient.";
    }

    private static String otherClass(Object original, Object copy) {
        return "is a " + original.getClass().getTypeName() + " but would be read back as a "
                + copy.getClass().getTypeName()
                + ". Declare the exact type, or add the Jackson annotations @JsonTypeInfo and @JsonSubTypes.";
    }
}
