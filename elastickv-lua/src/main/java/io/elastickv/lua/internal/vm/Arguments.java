package io.elastickv.lua.internal.vm;

import java.util.Arrays;

/** The arguments of one call of a library function. Positions start at 1, as in Lua's error messages. */
public final class Arguments {

    private final Machine machine;
    private final Coroutine coroutine;
    private final int base;
    private final int count;

    Arguments(Machine machine, Coroutine coroutine, int base) {
        this.machine = machine;
        this.coroutine = coroutine;
        this.base = base;
        this.count = coroutine.top - base;
    }

    /** Returns the machine that runs the script. */
    public Machine machine() {
        return machine;
    }

    /** Returns the meter of the run. */
    public Meter meter() {
        return machine.meter();
    }

    /** Returns the number of arguments. */
    public int count() {
        return count;
    }

    /** Returns an argument, or null if the argument is nil or missing. */
    public Object get(int position) {
        return position <= count ? coroutine.stack[base + position - 1] : null;
    }

    /** Returns the arguments from {@code position} to the end. */
    public Object[] from(int position) {
        if (position > count) {
            return Values.NONE;
        }
        meter().allocate(8L * count);
        return Arrays.copyOfRange(coroutine.stack, base + position - 1, base + count);
    }

    /** Returns an argument that may have any type, but must be present. */
    public Object any(int position) {
        check(position <= count, position, "value expected");
        return get(position);
    }

    /** Returns an argument that must be a string or a number, as a string. */
    public String text(int position) {
        Object value = get(position);
        if (value instanceof String text) {
            meter().scan(text.length());
            return text;
        } else if (value instanceof Double) {
            meter().allocateString(24);
            return Values.toText(value);
        }
        throw wrongType(position, "string");
    }

    /** Returns an optional string argument. */
    public String text(int position, String fallback) {
        return get(position) == null ? fallback : text(position);
    }

    /** Returns an argument that must be a number or a numeric string. */
    public double number(int position) {
        Double number = Values.toNumber(get(position));
        if (number == null) {
            throw wrongType(position, "number");
        }
        meter().step();
        return number;
    }

    /** Returns a numeric argument without its fraction. */
    public long integer(int position) {
        return Numbers.toLong(number(position));
    }

    /** Returns an optional numeric argument without its fraction. */
    public long integer(int position, long fallback) {
        return get(position) == null ? fallback : integer(position);
    }

    /** Returns an argument that must be a table. */
    public Table table(int position) {
        if (get(position) instanceof Table table) {
            return table;
        }
        throw wrongType(position, "table");
    }

    /** Returns an argument that must be a table which scripts may modify. */
    public Table writableTable(int position) {
        Table table = table(position);
        machine.operators().checkWritable(table);
        return table;
    }

    /** Returns an argument that must be a function. */
    public Object function(int position) {
        if (!Values.isFunction(get(position))) {
            throw wrongType(position, "function");
        }
        return get(position);
    }

    /** Raises an error about an argument unless {@code condition} holds. */
    public void check(boolean condition, int position, String problem) {
        if (!condition) {
            throw bad(position, problem);
        }
    }

    /** Returns the error for an argument of the wrong type. */
    public LuaError wrongType(int position, String expected) {
        String actual = position > count ? "no value" : Values.typeName(get(position));
        return bad(position, expected + " expected, got " + actual);
    }

    /** Returns the error for an invalid argument. The message names the function as the calling code does. */
    public LuaError bad(int position, String problem) {
        Frame caller = machine.frame(1);
        Origin callee = caller == null || caller.closure == null
                ? null
                : caller.instruction().origin(0);
        String name = callee == null ? "?" : callee.name();
        boolean method = callee != null && callee.kind().equals("method");
        if (method && position == 1) {
            return error("calling '" + name + "' on bad self");
        }
        return error("bad argument #" + (method ? position - 1 : position) + " to '" + name + "' (" + problem + ")");
    }

    /** Returns an error whose message starts with the position of the call. */
    public LuaError error(String message) {
        return machine.error(1, message);
    }
}
