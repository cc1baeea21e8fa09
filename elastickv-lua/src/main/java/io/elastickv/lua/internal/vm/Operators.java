package io.elastickv.lua.internal.vm;

/** Implements Lua's operators for operands of any type, including conversions, metamethods and error messages. */
public final class Operators {

    private static final int MAX_METATABLE_CHAIN = 100;

    private final Machine machine;
    private final Meter meter;

    Operators(Machine machine) {
        this.machine = machine;
        this.meter = machine.meter();
    }

    /** Returns a field of the value's metatable, or null. */
    public Object metamethod(Object value, String name) {
        Table metatable = machine.metatable(value);
        return metatable == null ? null : metatable.get(name);
    }

    /** Evaluates {@code object[key]}. {@code origin} names the object in an error message, and may be null. */
    public Object index(Object object, Object key, Origin origin) {
        Object target = object;
        for (int i = 0; i < MAX_METATABLE_CHAIN; i++) {
            Object value = target instanceof Table table ? table.get(key) : null;
            if (value != null) {
                return value;
            }
            Object handler = metamethod(target, "__index");
            if (handler == null) {
                if (target instanceof Table) {
                    return null;
                }
                throw typeError("index", target, i == 0 ? origin : null);
            } else if (Values.isFunction(handler)) {
                return machine.call(handler, target, key);
            }
            target = handler;
            meter.step();
        }
        throw machine.error(0, "loop in gettable");
    }

    void assign(Object object, Object key, Object value, Origin origin) {
        Object target = object;
        for (int i = 0; i < MAX_METATABLE_CHAIN; i++) {
            Object handler = metamethod(target, "__newindex");
            if (target instanceof Table table) {
                if (handler == null || table.get(key) != null) {
                    rawAssign(table, key, value);
                    return;
                }
            } else if (handler == null) {
                throw typeError("index", target, i == 0 ? origin : null);
            }
            if (Values.isFunction(handler)) {
                machine.call(handler, target, key, value);
                return;
            }
            target = handler;
            meter.step();
        }
        throw machine.error(0, "loop in settable");
    }

    /** Stores a value without metamethods, after checking that the key is valid and that the table is writable. */
    public void rawAssign(Table table, Object key, Object value) {
        checkWritable(table);
        if (key == null) {
            throw machine.error(0, "table index is nil");
        } else if (key instanceof Double number && number.isNaN()) {
            throw machine.error(0, "table index is NaN");
        }
        table.put(meter, key, value);
    }

    void checkWritable(Table table) {
        if (table.isReadOnly()) {
            throw machine.error(0, "Attempt to modify a readonly table");
        }
    }

    static double compute(Op op, double x, double y) {
        return switch (op) {
            case ADD -> x + y;
            case SUBTRACT -> x - y;
            case MULTIPLY -> x * y;
            case DIVIDE -> x / y;
            case MODULO -> x - Math.floor(x / y) * y;
            case POWER -> power(x, y);
            case NEGATE -> -x;
            default -> throw new IllegalArgumentException(op + " is not an arithmetic operation");
        };
    }

    /** Raises {@code x} to the power {@code y}. Unlike {@link Math#pow}, C defines results for the bases 1 and -1. */
    public static double power(double x, double y) {
        return x == 1 || (x == -1 && Double.isInfinite(y)) ? 1 : Math.pow(x, y);
    }

    Object arithmetic(Instruction instruction, Object left, Object right) {
        Double x = Values.toNumber(left);
        Double y = Values.toNumber(right);
        if (x != null && y != null) {
            return compute(instruction.op(), x, y);
        }
        String event = switch (instruction.op()) {
            case ADD -> "__add";
            case SUBTRACT -> "__sub";
            case MULTIPLY -> "__mul";
            case DIVIDE -> "__div";
            case MODULO -> "__mod";
            case POWER -> "__pow";
            default -> "__unm";
        };
        Object handler = eitherMetamethod(left, right, event);
        if (handler == null) {
            throw typeError("perform arithmetic on", x == null ? left : right, instruction.origin(x == null ? 0 : 1));
        }
        return machine.call(handler, left, right);
    }

    private Object eitherMetamethod(Object left, Object right, String event) {
        Object handler = metamethod(left, event);
        return handler != null ? handler : metamethod(right, event);
    }

    private Object commonMetamethod(Object left, Object right, String event) {
        Object handler = metamethod(left, event);
        return Values.rawEqual(handler, metamethod(right, event)) ? handler : null;
    }

    double length(Object value, Origin origin) {
        if (value instanceof String text) {
            return text.length();
        } else if (value instanceof Table table) {
            return table.length();
        }
        throw typeError("get length of", value, origin);
    }

    boolean equal(Object left, Object right) {
        if (Values.rawEqual(left, right)) {
            return true;
        }
        Object handler = left instanceof Table && right instanceof Table ? commonMetamethod(left, right, "__eq") : null;
        return handler != null && Values.isTrue(machine.call(handler, left, right));
    }

    /** Evaluates {@code left < right}, or {@code left <= right} if {@code orEqual} is set. */
    public boolean less(Object left, Object right, boolean orEqual) {
        if (left instanceof Double x && right instanceof Double y) {
            return orEqual ? x <= y : x < y;
        } else if (left instanceof String x && right instanceof String y) {
            meter.scan(Math.min(x.length(), y.length()));
            return x.compareTo(y) < (orEqual ? 1 : 0);
        }
        String leftType = Values.typeName(left);
        String rightType = Values.typeName(right);
        if (!leftType.equals(rightType)) {
            throw machine.error(0, "attempt to compare " + leftType + " with " + rightType);
        }
        Object handler = commonMetamethod(left, right, orEqual ? "__le" : "__lt");
        if (handler != null) {
            return Values.isTrue(machine.call(handler, left, right));
        }
        handler = orEqual ? commonMetamethod(left, right, "__lt") : null;
        if (handler == null) {
            throw machine.error(0, "attempt to compare two " + leftType + " values");
        }
        return !Values.isTrue(machine.call(handler, right, left));
    }

    /** Replaces the operands on top of the stack with their concatenation, working from right to left. */
    void concatenate(Coroutine coroutine, Instruction instruction) {
        int first = coroutine.top - instruction.a();
        while (coroutine.top - first > 1) {
            int from = coroutine.top;
            while (from > first && isText(coroutine.stack[from - 1])) {
                from--;
            }
            Object result;
            if (coroutine.top - from >= 2) {
                result = join(coroutine.stack, from, coroutine.top);
            } else {
                from = coroutine.top - 2;
                Object left = coroutine.stack[from];
                Object right = coroutine.stack[from + 1];
                Object handler = eitherMetamethod(left, right, "__concat");
                if (handler == null) {
                    int culprit = isText(left) ? from + 1 : from;
                    throw typeError("concatenate", coroutine.stack[culprit], instruction.origin(culprit - first));
                }
                result = machine.call(handler, left, right);
            }
            coroutine.stack[from] = result;
            coroutine.top = from + 1;
        }
    }

    private static boolean isText(Object value) {
        return value instanceof String || value instanceof Double;
    }

    private String join(Object[] values, int from, int to) {
        String[] parts = new String[to - from];
        long length = 0;
        for (int i = 0; i < parts.length; i++) {
            parts[i] = Values.toText(values[from + i]);
            length += parts[i].length();
        }
        meter.allocateString(length);
        return parts.length == 2 ? parts[0].concat(parts[1]) : String.join("", parts);
    }

    LuaError typeError(String action, Object value, Origin origin) {
        String type = "a " + Values.typeName(value) + " value";
        String subject = origin == null ? type : origin.kind() + " '" + origin.name() + "' (" + type + ")";
        return machine.error(0, "attempt to " + action + " " + subject);
    }
}
