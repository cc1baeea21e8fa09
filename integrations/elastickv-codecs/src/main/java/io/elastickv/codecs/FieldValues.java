package io.elastickv.codecs;

import io.elastickv.codecs.JsonClasses.State;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Recognizes the fields that differ between an object and its copy from JSON although no data is lost. */
final class FieldValues {
    private FieldValues() {}

    /**
     * Returns the value that a field of the deserialized copy is expected to have. This is normally the field's value
     * in the original object.
     *
     * <p>An object that is read back from JSON can differ from the original without any loss, because Jackson writes
     * what a getter returns, not what the field holds. This method therefore returns the result of the original's
     * getter, instead of the field's value, in these two cases:
     *
     * <ul>
     *   <li>The field is null, and the getter returns a default value.
     *   <li>The field is a list, and the getter returns the same elements in another order.
     * </ul>
     *
     * <p>Stricter rules apply if the object's class overrides {@code equals}. A list that a getter has reordered is
     * never accepted. A getter's default value is accepted in place of null only if the object that was read back
     * equals the original.
     *
     * <p>Whenever this method does not accept a getter's result, it returns the value of the original object's field.
     * The caller then finds a different value in the object that was read back, and reports lost data.
     */
    static @Nullable Object expected(
            JsonClasses classes, State state, Object original, Object copy, @Nullable Object copied)
            throws ReflectiveOperationException {
        Object value = state.field().get(original);
        Method getter = state.getter();
        if (getter == null || copied == null || (value != null && !(value instanceof List))) {
            return value;
        }
        boolean overridesEquals = classes.of(original.getClass()).overridesEquals();
        if (value == null) {
            return !overridesEquals || original.equals(copy) ? getter.invoke(original) : null;
        }
        return !overridesEquals
                        && value instanceof List<?> list
                        && getter.invoke(original) instanceof List<?> shown
                        && shown.size() == list.size()
                        && isReordered(list, shown)
                ? shown
                : value;
    }

    /** Returns whether two lists of the same size hold the same instances. */
    private static boolean isReordered(List<?> list, List<?> other) {
        Set<Object> elements = Collections.newSetFromMap(new IdentityHashMap<>());
        elements.addAll(other);
        return elements.containsAll(list);
    }

    /** Returns a field of the copy. If the field may be a cache, the method first lets the field's accessor fill it. */
    static @Nullable Object ofCopy(State state, Object original, Object copy) throws ReflectiveOperationException {
        Object copied = state.field().get(copy);
        Method accessor = state.accessor();
        if (state.property() || accessor == null || state.field().get(original) == null || isFilled(copied)) {
            return copied;
        }
        try {
            accessor.invoke(copy);
        } catch (InvocationTargetException e) {
            return copied; // The accessor needs the value that was lost.
        }
        return state.field().get(copy);
    }

    private static boolean isFilled(@Nullable Object value) {
        return value != null && !(value instanceof Number number && number.doubleValue() <= 0);
    }

    /**
     * Returns whether the class's {@code equals} looks at the field and accepts the copy's value. For example, an
     * amount may ignore the scale of its number. The test clears the field of the copy for a moment, because an
     * {@code equals} that compares only an ID would accept any value.
     */
    static boolean isEquivalent(Field field, Object original, Object copy) throws IllegalAccessException {
        if (field.getType().isPrimitive() || copy instanceof Record || !original.equals(copy)) {
            return false;
        }
        Object copied = field.get(copy);
        field.set(copy, null);
        try {
            return !original.equals(copy);
        } catch (RuntimeException e) {
            return true; // The method uses the field.
        } finally {
            field.set(copy, copied);
        }
    }
}
