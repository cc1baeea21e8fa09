package io.elastickv.lua.internal.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.lua.internal.codec.JsonLibrary;
import io.elastickv.lua.internal.codec.MessagePackLibrary;
import io.elastickv.lua.internal.codec.StructLibrary;
import io.elastickv.lua.internal.compiler.Parser;
import io.elastickv.lua.internal.library.Libraries;
import io.elastickv.lua.internal.library.Rand48;
import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Closure;
import io.elastickv.lua.internal.vm.LimitExceededException;
import io.elastickv.lua.internal.vm.LuaError;
import io.elastickv.lua.internal.vm.Machine;
import io.elastickv.lua.internal.vm.MemoryPool;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Prototype;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.Values;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.script.CompiledScript;
import io.elastickv.redis.internal.script.ScriptHost;
import io.elastickv.redis.internal.script.ScriptLimits;
import java.util.List;
import java.util.Objects;

/** A compiled Lua script. Thread-safe, because all modifiable state belongs to a single run. */
public final class LuaScript implements CompiledScript {

    /** The memory for all running scripts. The pool is static, because all nodes in a JVM share one heap. */
    private static final MemoryPool POOL = new MemoryPool(HeapBudget.HEAP_BYTES / 5);

    private static final Table STRING_METATABLE = Libraries.stringMetatable();
    private static final Table GLOBALS = sharedGlobals();

    private final Prototype main;

    private LuaScript(Prototype main) {
        this.main = main;
    }

    private static Table sharedGlobals() {
        Table globals = Libraries.standardGlobals()
                .value("cjson", JsonLibrary.TABLE)
                .value("cmsgpack", MessagePackLibrary.TABLE)
                .value("struct", StructLibrary.TABLE)
                .value("redis", RedisLibrary.TABLE)
                // Each run replaces these three values in its own copy of the table.
                .value("KEYS", false)
                .value("ARGV", false)
                .value("_G", false)
                .build();
        globals.metatable(
                new Libraries().function("__index", LuaScript::missingGlobal).build());
        return globals;
    }

    private static Object missingGlobal(Arguments in) {
        String name = Values.toText(in.get(2));
        throw in.error(
                name == null
                        ? "Second argument to luaProtectedTableError must be a string or number"
                        : "Script attempted to access nonexistent global variable '" + name + "'");
    }

    /** Compiles a script. See {@link ScriptEngine#compile}. */
    public static LuaScript compile(byte[] source, ScriptLimits limits) {
        try (Meter meter = meter(limits)) {
            meter.allocateString(source.length);
            return new LuaScript(Parser.compile(new String(source, ISO_8859_1), "@user_script", meter));
        } catch (LuaError syntaxError) {
            throw new CommandException("ERR Error compiling script (new function): " + syntaxError.value());
        } catch (LimitExceededException exceeded) {
            throw refusal(exceeded, limits);
        }
    }

    private static Meter meter(ScriptLimits limits) {
        return new Meter(System::nanoTime, limits.time().toNanos(), limits.memoryBytes(), POOL);
    }

    @Override
    public long weight() {
        return main.chunk().weight();
    }

    @Override
    public Reply run(ScriptHost host, List<byte[]> keys, List<byte[]> arguments, ScriptLimits limits) {
        try (Meter meter = meter(limits)) {
            meter.checkTime();
            Table keyTable = list(meter, keys);
            Table argumentTable = list(meter, arguments);
            Table globals = GLOBALS.copy(meter);
            globals.put(meter, "KEYS", keyTable);
            globals.put(meter, "ARGV", argumentTable);
            globals.put(meter, "_G", globals);
            Machine machine = new Machine(meter, main.chunk(), globals, STRING_METATABLE, keyTable, argumentTable);
            RedisLibrary redis = machine.attach(RedisLibrary.class, new RedisLibrary(host));
            machine.attach(Rand48.class, new Rand48(host.randomSeed()));
            try {
                Object result = machine.call(new Closure(meter, main));
                machine.keep(result);
                return new ReplyConverter(meter, redis.resp3()).toReply(result, 0);
            } catch (LuaError error) {
                return failure(machine, error.value(), host.sha());
            }
        } catch (LimitExceededException exceeded) {
            throw refusal(exceeded, limits);
        } catch (StackOverflowError overflow) {
            // Each kind of recursion has its own limit, but several kinds together can exhaust a small thread stack.
            throw new CommandException("ERR script exceeded the stack size: not applied; nest calls less deeply");
        }
    }

    private static Table list(Meter meter, List<byte[]> items) {
        Table table = new Table(meter, items.size(), 0);
        for (int i = 0; i < items.size(); i++) {
            table.setItem(meter, i + 1L, ReplyConverter.text(meter, items.get(i)));
        }
        return table;
    }

    /** Describes an error that the script has not caught. The machine still holds the calls that the error ended. */
    private static Reply failure(Machine machine, Object error, String sha) {
        String message;
        if (error instanceof Table table) {
            message = Objects.requireNonNullElse(Values.toText(table.get("err")), "ERR unknown error");
        } else {
            message = "ERR " + ReplyConverter.line(Values.describe(error));
        }
        String place = machine.sourceLine(machine.closureAt(0) != null ? 0 : 1);
        return Reply.error(ReplyConverter.line(message) + " script: " + sha + ", on "
                + Objects.requireNonNullElse(place, "=[C]:-1") + ".");
    }

    private static CommandException refusal(LimitExceededException exceeded, ScriptLimits limits) {
        return switch (exceeded.limit()) {
            case TIME -> limits.timeExceeded();
            case MEMORY ->
                new CommandException("ERR script exceeded the memory limit of " + limits.memoryBytes()
                        + " bytes: not applied; use less data per script, or raise scriptMemoryLimit");
            case SHARED_MEMORY ->
                new CommandException("TRYAGAIN the running scripts together exceeded the node's memory limit for"
                        + " scripts: not applied; try again, or give the node a larger heap");
        };
    }
}
