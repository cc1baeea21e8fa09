package io.elastickv.lua.internal.vm;

/** An error that Lua code can catch with {@code pcall}. */
public final class LuaError extends RuntimeException {

    private final transient Object value;

    /** Creates an error that carries any Lua value. */
    public LuaError(Object value) {
        super(value instanceof String text ? text : null, null, false, false);
        this.value = value;
    }

    /** Returns the Lua value that was raised. */
    public Object value() {
        return value;
    }
}
