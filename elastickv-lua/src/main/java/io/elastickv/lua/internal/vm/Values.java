package io.elastickv.lua.internal.vm;

import java.util.HexFormat;
import java.util.Objects;

/** Classifies and compares Lua values without consulting metatables. */
public final class Values {

    /** The result of a library function that returns no values. */
    public static final Object[] NONE = {};

    /** The only userdata value, which scripts know as {@code cjson.null}. */
    public static final Object JSON_NULL = new Object();

    /** The most values that a library function returns at once, as in Redis. */
    public static final int MAX_RESULTS = 8000;

    private Values() {}

    /** Returns the given values as the results of a library function. */
    public static Object[] of(Object... values) {
        return values;
    }

    /** Returns whether a condition treats the value as true. */
    public static boolean isTrue(Object value) {
        return value instanceof Boolean flag ? flag : value != null;
    }

    /** Returns whether the value is a function. */
    public static boolean isFunction(Object value) {
        return value instanceof Closure || value instanceof Builtin;
    }

    /** Returns the name of the value's Lua type. */
    public static String typeName(Object value) {
        return switch (value) {
            case String _ -> "string";
            case Double _ -> "number";
            case Boolean _ -> "boolean";
            case Table _ -> "table";
            case Coroutine _ -> "thread";
            case null -> "nil";
            default -> isFunction(value) ? "function" : "userdata";
        };
    }

    /** Returns whether two values are equal without the {@code __eq} metamethod. */
    public static boolean rawEqual(Object left, Object right) {
        if (left instanceof Double x) {
            return right instanceof Double y && x.doubleValue() == y.doubleValue();
        }
        return Objects.equals(left, right);
    }

    /** Returns a number or a numeric string as a number, and null for any other value. */
    public static Double toNumber(Object value) {
        if (value instanceof Double number) {
            return number;
        }
        return value instanceof String text ? Numbers.parse(text) : null;
    }

    /** Returns a string or a number as a string, and null for any other value. */
    public static String toText(Object value) {
        if (value instanceof String text) {
            return text;
        }
        return value instanceof Double number ? Numbers.general(number, 14) : null;
    }

    /** Returns the text that {@code tostring} gives for a value without a {@code __tostring} metamethod. */
    public static String describe(Object value) {
        String text = toText(value);
        if (text != null) {
            return text;
        } else if (value == null || value instanceof Boolean) {
            return value == null ? "nil" : value.toString();
        } else if (value == JSON_NULL) {
            return "userdata: (nil)";
        }
        return typeName(value) + ": 0x" + HexFormat.of().toHexDigits(System.identityHashCode(value));
    }

    /** Reads {@code size} bytes of a string as an unsigned integer, of which the low 64 bits are returned. */
    public static long readInteger(String data, int from, int size, boolean bigEndian) {
        long value = 0;
        for (int i = 0; i < size; i++) {
            value = value << 8 | data.charAt(from + (bigEndian ? i : size - 1 - i));
        }
        return value;
    }
}
