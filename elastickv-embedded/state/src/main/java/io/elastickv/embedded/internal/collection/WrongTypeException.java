package io.elastickv.embedded.internal.collection;

import java.util.Locale;

/** Thrown when an operation for one type of value is applied to a key that holds another type. */
public final class WrongTypeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public WrongTypeException(ValueType expected, ValueType actual) {
        super(
                "the key holds a " + name(actual) + ", not a " + name(expected) + "; delete the key or use another one",
                null,
                false,
                false);
    }

    private static String name(ValueType type) {
        return type.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
