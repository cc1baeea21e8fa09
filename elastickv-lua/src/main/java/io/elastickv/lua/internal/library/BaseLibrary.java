package io.elastickv.lua.internal.library;

import io.elastickv.lua.internal.compiler.Parser;
import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Builtin;
import io.elastickv.lua.internal.vm.Closure;
import io.elastickv.lua.internal.vm.LuaError;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.TextBuffer;
import io.elastickv.lua.internal.vm.Values;

/** Implements Lua's global functions. */
final class BaseLibrary {

    private static final Builtin NEXT = new Builtin(BaseLibrary::next);
    private static final Builtin NEXT_ITEM = new Builtin(BaseLibrary::nextItem);

    private BaseLibrary() {}

    static Libraries create() {
        return new Libraries()
                .value("_VERSION", "Lua 5.1")
                .value("next", NEXT)
                .function("pairs", in -> Values.of(NEXT, in.table(1), null))
                .function("ipairs", in -> Values.of(NEXT_ITEM, in.table(1), 0.0))
                .function("type", in -> Values.typeName(in.any(1)))
                .function("tostring", BaseLibrary::toText)
                .function("tonumber", BaseLibrary::toNumber)
                .function("select", BaseLibrary::select)
                .function("unpack", BaseLibrary::unpack)
                .function("rawequal", in -> Values.rawEqual(in.any(1), in.any(2)))
                .function("rawget", in -> in.table(1).get(in.any(2)))
                .function("rawset", BaseLibrary::rawSet)
                .function("getmetatable", BaseLibrary::getMetatable)
                .function("setmetatable", BaseLibrary::setMetatable)
                .function("assert", BaseLibrary::assertTrue)
                .function("error", BaseLibrary::error)
                .function("pcall", BaseLibrary::protectedCall)
                .function("xpcall", BaseLibrary::handledCall)
                .function("loadstring", in -> compile(in, in.text(1), in.text(2, in.text(1))))
                .function("load", BaseLibrary::load)
                .function("gcinfo", in -> Math.floor(in.meter().estimate() / 1024.0))
                .function("collectgarbage", BaseLibrary::collectGarbage);
    }

    private static Object next(Arguments in) {
        Table table = in.table(1);
        int previous = in.get(2) == null ? -1 : table.positionOf(in.get(2));
        if (previous < 0 && in.get(2) != null) {
            throw in.machine().error(0, "invalid key to 'next'");
        }
        int position = table.nextPosition(previous + 1);
        return position < 0 ? null : Values.of(table.keyAt(position), table.valueAt(position));
    }

    private static Object nextItem(Arguments in) {
        long index = in.integer(2) + 1;
        Object value = in.table(1).item(index);
        return value == null ? Values.NONE : Values.of((double) index, value);
    }

    private static Object toText(Arguments in) {
        Object handler = in.machine().operators().metamethod(in.any(1), "__tostring");
        if (handler != null) {
            return in.machine().call(handler, in.get(1));
        }
        in.meter().allocateString(24);
        return Values.describe(in.get(1));
    }

    private static Object toNumber(Arguments in) {
        long base = in.integer(2, 10);
        if (base == 10) {
            return Values.toNumber(in.any(1));
        }
        String text = in.text(1).trim();
        in.check(base >= 2 && base <= 36, 2, "base out of range");
        boolean negative = text.startsWith("-");
        int from = negative || text.startsWith("+") ? 1 : 0;
        if (base == 16 && text.regionMatches(true, from, "0x", 0, 2)) {
            from += 2;
        }
        if (from == text.length()) {
            return null;
        }
        // The result is an unsigned 64-bit integer that saturates, as with C's strtoul.
        long value = 0;
        boolean overflow = false;
        for (int i = from; i < text.length(); i++) {
            in.meter().step();
            int digit = Character.digit(text.charAt(i), (int) base);
            if (digit < 0) {
                return null;
            }
            overflow |= Long.compareUnsigned(value, Long.divideUnsigned(-1L - digit, base)) > 0;
            value = value * base + digit;
        }
        return Numbers.fromUnsignedLong(overflow ? -1 : negative ? -value : value);
    }

    private static Object select(Arguments in) {
        if (in.get(1) instanceof String text && text.startsWith("#")) {
            return in.count() - 1.0;
        }
        long index = in.integer(1);
        index = index < 0 ? in.count() + index : Math.min(index, in.count());
        in.check(index >= 1, 1, "index out of range");
        return in.from((int) index + 1);
    }

    private static Object unpack(Arguments in) {
        Table table = in.table(1);
        long first = (int) in.integer(2, 1);
        long last = in.get(3) == null ? table.length() : (int) in.integer(3);
        if (last - first + 1 + in.count() > Values.MAX_RESULTS) {
            throw in.error("too many results to unpack");
        }
        Object[] values = new Object[(int) Math.max(0, last - first + 1)];
        for (int i = 0; i < values.length; i++) {
            in.meter().step();
            values[i] = table.item(first + i);
        }
        return values;
    }

    private static Object rawSet(Arguments in) {
        in.machine().operators().rawAssign(in.table(1), in.any(2), in.any(3));
        return in.get(1);
    }

    private static Object getMetatable(Arguments in) {
        Object substitute = in.machine().operators().metamethod(in.any(1), "__metatable");
        return substitute != null ? substitute : in.machine().metatable(in.get(1));
    }

    private static Object setMetatable(Arguments in) {
        Table table = in.table(1);
        in.check(in.count() > 1 && (in.get(2) == null || in.get(2) instanceof Table), 2, "nil or table expected");
        if (in.machine().operators().metamethod(table, "__metatable") != null) {
            throw in.error("cannot change a protected metatable");
        }
        in.writableTable(1).metatable((Table) in.get(2));
        return table;
    }

    private static Object assertTrue(Arguments in) {
        if (!Values.isTrue(in.any(1))) {
            throw in.error(in.text(2, "assertion failed!"));
        }
        return in.from(1);
    }

    private static Object error(Arguments in) {
        long level = in.integer(2, 1);
        String message = Values.toText(in.get(1));
        throw message != null && level > 0 ? in.machine().error(level, message) : new LuaError(in.get(1));
    }

    private static Object protectedCall(Arguments in) {
        Object[] results = in.machine().protectedCall(in.any(1), in.from(2));
        // A failed command raises a table, but Redis gives the caller of pcall only the message in that table.
        if (!Values.isTrue(results[0])
                && results[1] instanceof Table error
                && Values.toText(error.get("err")) != null) {
            results[1] = error.get("err");
        }
        return results;
    }

    private static Object handledCall(Arguments in) {
        Object handler = in.any(2);
        Object[] results = in.machine().protectedCall(in.get(1));
        if (Values.isTrue(results[0])) {
            return results;
        }
        Object[] handled = in.machine().protectedCall(handler, results[1]);
        if (!Values.isTrue(handled[0])) {
            return Values.of(false, "error in error handling");
        }
        return Values.of(false, handled.length > 1 ? handled[1] : null);
    }

    private static Object load(Arguments in) {
        Object reader = in.function(1);
        TextBuffer source = new TextBuffer(in.meter());
        while (true) {
            Object[] results = in.machine().protectedCall(reader);
            Object piece = results.length > 1 ? results[1] : null;
            if (!Values.isTrue(results[0])) {
                return Values.of(null, piece);
            } else if (piece == null || piece.equals("")) {
                return compile(in, source.finish(), in.text(2, "=(load)"));
            } else if (Values.toText(piece) == null) {
                return Values.of(
                        null, in.error("reader function must return a string").value());
            }
            source.append(Values.toText(piece));
        }
    }

    private static Object compile(Arguments in, String source, String name) {
        try {
            return new Closure(in.meter(), Parser.compile(source, name, in.meter()));
        } catch (LuaError syntaxError) {
            return Values.of(null, syntaxError.value());
        }
    }

    /** The JVM collects garbage, so only the options that report or refresh the memory usage have an effect. */
    private static Object collectGarbage(Arguments in) {
        String option = in.text(1, "collect");
        return switch (option) {
            case "count" -> in.meter().estimate() / 1024.0;
            case "collect" -> {
                in.meter().measure();
                yield 0.0;
            }
            case "step" -> true;
            case "stop", "restart" -> 0.0;
            case "setpause", "setstepmul" -> 200.0;
            default -> throw in.bad(1, "invalid option '" + option + "'");
        };
    }
}
