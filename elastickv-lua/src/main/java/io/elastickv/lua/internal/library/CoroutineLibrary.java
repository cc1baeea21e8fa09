package io.elastickv.lua.internal.library;

import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Builtin;
import io.elastickv.lua.internal.vm.Closure;
import io.elastickv.lua.internal.vm.Coroutine;
import io.elastickv.lua.internal.vm.LuaError;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.Values;
import java.util.Arrays;
import java.util.Locale;

/** Implements the {@code coroutine} library. */
final class CoroutineLibrary {

    static final Table TABLE = new Libraries()
            .function("create", CoroutineLibrary::create)
            .function("wrap", CoroutineLibrary::wrap)
            .function("resume", in -> in.machine().resume(coroutine(in), in.from(2)))
            .function("yield", CoroutineLibrary::suspend)
            .function("running", in -> in.machine().runningCoroutine())
            .function("status", in -> coroutine(in).status().name().toLowerCase(Locale.ROOT))
            .build();

    private CoroutineLibrary() {}

    private static Coroutine coroutine(Arguments in) {
        in.check(in.get(1) instanceof Coroutine, 1, "coroutine expected");
        return (Coroutine) in.get(1);
    }

    private static Coroutine create(Arguments in) {
        in.check(in.get(1) instanceof Closure, 1, "Lua function expected");
        return new Coroutine(in.meter(), (Closure) in.get(1));
    }

    private static Object suspend(Arguments in) {
        in.machine().suspend();
        return Values.NONE;
    }

    private static Object wrap(Arguments in) {
        Coroutine coroutine = create(in);
        return new Builtin(in.meter(), call -> resumeOrRaise(call, coroutine), coroutine);
    }

    private static Object resumeOrRaise(Arguments in, Coroutine coroutine) {
        Object[] results = in.machine().resume(coroutine, in.from(1));
        if (Values.isTrue(results[0])) {
            return Arrays.copyOfRange(results, 1, results.length);
        }
        throw results[1] instanceof String message ? in.error(message) : new LuaError(results[1]);
    }
}
