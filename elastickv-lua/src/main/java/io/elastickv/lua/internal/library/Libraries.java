package io.elastickv.lua.internal.library;

import io.elastickv.lua.internal.vm.Builtin;
import io.elastickv.lua.internal.vm.MemoryPool;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Table;
import java.util.LinkedHashMap;
import java.util.Map;

/** Collects the entries of one read-only library table. */
public final class Libraries {

    private final Map<String, Object> entries = new LinkedHashMap<>();

    /** Returns the global variables that every Lua environment has, to which the caller can add more. */
    public static Libraries standardGlobals() {
        return BaseLibrary.create()
                .value("coroutine", CoroutineLibrary.TABLE)
                .value("table", TableLibrary.TABLE)
                .value("string", StringLibrary.TABLE)
                .value("math", MathLibrary.TABLE)
                .value("bit", BitLibrary.TABLE);
    }

    /** Returns the metatable of all strings. */
    public static Table stringMetatable() {
        return new Libraries().value("__index", StringLibrary.TABLE).build();
    }

    /** Adds a function. */
    public Libraries function(String name, Builtin.Body body) {
        return value(name, new Builtin(body));
    }

    /** Adds a value, which must be immutable. */
    public Libraries value(String name, Object value) {
        entries.put(name, value);
        return this;
    }

    /** Returns the read-only table of the entries. */
    public Table build() {
        try (Meter meter = new Meter(() -> 0, 0, Integer.MAX_VALUE, new MemoryPool(0))) {
            Table table = new Table(meter, 0, entries.size());
            entries.forEach((name, value) -> table.put(meter, name, value));
            return table.freeze();
        }
    }
}
