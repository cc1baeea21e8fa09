package io.elastickv.lua.internal.vm;

import io.elastickv.lua.internal.vm.Coroutine.Status;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Holds the state of one run of a script, and performs calls. Not thread-safe.
 *
 * <p>A call from Lua to Lua uses no Java stack. Only a call that passes through Java, such as a metamethod, a sort
 * comparator or {@code pcall}, starts a nested {@link Interpreter} loop, and the depth of that nesting is limited.
 */
public final class Machine {

    private static final int MAX_CALL_DEPTH = 20_000;
    private static final int MAX_NESTING = 200;

    private final Meter meter;
    private final Table stringMetatable;
    private final Operators operators;
    private final Interpreter interpreter;
    private final Map<Class<?>, Object> attachments = new HashMap<>();
    private final Coroutine main;
    private final Object[] roots;
    private final Table globals;
    private Coroutine current;
    private int nesting;
    private int censuses;

    /**
     * Creates a machine.
     *
     * @param script the chunk of the script, whose code does not count as memory of the run
     * @param roots the modifiable tables in {@code globals}, which count as memory of the run
     */
    public Machine(Meter meter, Chunk script, Table globals, Table stringMetatable, Object... roots) {
        this.meter = meter;
        this.globals = globals;
        this.stringMetatable = stringMetatable;
        this.roots = roots;
        this.operators = new Operators(this);
        this.interpreter = new Interpreter(this);
        this.main = new Coroutine(meter, null);
        this.current = main;
        main.status = Status.RUNNING;
        meter.measureWith(() -> reachableBytes(script));
        meter.unfinished = 0;
    }

    private long reachableBytes(Chunk script) {
        Census census = new Census(++censuses, script);
        census.addAll(roots);
        census.add(current);
        return census.total();
    }

    /** Returns the meter of the run. */
    public Meter meter() {
        return meter;
    }

    /** Returns the operations that respect metatables. */
    public Operators operators() {
        return operators;
    }

    Table globals() {
        return globals;
    }

    /** Returns the metatable of any value, or null. */
    public Table metatable(Object value) {
        if (value instanceof Table table) {
            return table.metatable();
        }
        return value instanceof String ? stringMetatable : null;
    }

    /** Returns the state that a library keeps for this run, or null if none was attached. */
    public <T> T attachment(Class<T> type) {
        return type.cast(attachments.get(type));
    }

    /** Stores the state that a library keeps for this run, and returns the state. */
    public <T> T attach(Class<T> type, T state) {
        attachments.put(type, state);
        return state;
    }

    /** Returns the running coroutine, or null while the script's main code runs. */
    public Coroutine runningCoroutine() {
        return current == main ? null : current;
    }

    /** Calls a function and returns its first result. */
    public Object call(Object function, Object... arguments) {
        int slot = run(function, arguments, 1);
        current.top = slot;
        return current.stack[slot];
    }

    /**
     * Calls a function and returns true and the results, or false and the value of the Lua error that ended the call.
     */
    public Object[] protectedCall(Object function, Object... arguments) {
        int depth = current.depth;
        int top = current.top;
        long unfinished = meter.unfinished;
        try {
            return takeResults(current, run(function, arguments, Instruction.ALL));
        } catch (LuaError error) {
            current.unwind(depth, top);
            meter.unfinished = unfinished;
            return Values.of(false, error.value());
        }
    }

    /** Keeps a value on the stack, so that the value counts as reachable until the current library function returns. */
    public void keep(Object value) {
        current.pushAll(meter, new Object[] {value});
    }

    private Object[] takeResults(Coroutine from, int first) {
        meter.allocate(8L * (from.top - first));
        Object[] results = new Object[from.top - first + 1];
        results[0] = true;
        System.arraycopy(from.stack, first, results, 1, results.length - 1);
        from.top = first;
        return results;
    }

    private int run(Object function, Object[] arguments, int wanted) {
        if (nesting >= MAX_NESTING) {
            throw error(0, "C stack overflow");
        }
        Coroutine coroutine = current;
        int slot = coroutine.top;
        keep(function);
        coroutine.pushAll(meter, arguments);
        nesting++;
        try {
            if (enter(slot, wanted, null)) {
                interpreter.run(coroutine, coroutine.depth);
            }
        } finally {
            nesting--;
        }
        return slot;
    }

    /**
     * Starts a call of the value at stack index {@code slot}, whose arguments are above that index. Returns true if the
     * value is a Lua function, which the interpreter then has to run. A library function is run at once.
     */
    boolean enter(int slot, int wanted, Origin origin) {
        Coroutine coroutine = current;
        Object function = coroutine.stack[slot];
        if (!Values.isFunction(function)) {
            Object handler = operators.metamethod(function, "__call");
            if (!Values.isFunction(handler)) {
                throw operators.typeError("call", function, origin);
            }
            coroutine.setTop(meter, coroutine.top + 1);
            System.arraycopy(coroutine.stack, slot, coroutine.stack, slot + 1, coroutine.top - slot - 1);
            coroutine.stack[slot] = handler;
            function = handler;
        }
        if (coroutine.depth >= MAX_CALL_DEPTH) {
            throw error(0, "stack overflow");
        }
        long unfinished = meter.unfinished;
        meter.scan(8L * (coroutine.top - slot));
        if (function instanceof Closure closure) {
            enterClosure(coroutine, new Frame(closure, slot + 1, wanted));
            meter.unfinished = unfinished;
            return true;
        }
        coroutine.pushFrame(meter, new Frame(null, slot + 1, wanted));
        Object result = ((Builtin) function).body.call(new Arguments(this, coroutine, slot + 1));
        if (coroutine.status == Status.RUNNING) {
            int first = coroutine.top;
            if (result instanceof Object[] results) {
                coroutine.pushAll(meter, results);
            } else {
                coroutine.ensureSlots(meter, first + 1);
                coroutine.stack[coroutine.top++] = result;
            }
            coroutine.popFrame(meter, first);
        }
        meter.unfinished = unfinished;
        return false;
    }

    private void enterClosure(Coroutine coroutine, Frame frame) {
        Prototype prototype = frame.closure.prototype;
        int end = frame.base + prototype.parameters();
        coroutine.ensureSlots(meter, frame.base + prototype.slots());
        int extra = Math.max(0, coroutine.top - end);
        Table arg = null;
        if (prototype.argTable()) {
            arg = new Table(meter, extra, 1);
            for (int i = 0; i < extra; i++) {
                arg.setItem(meter, i + 1L, coroutine.stack[end + i]);
            }
            arg.put(meter, "n", (double) extra);
        } else if (prototype.variadic() && extra > 0) {
            meter.allocate(8L * extra);
            frame.varargs = Arrays.copyOfRange(coroutine.stack, end, coroutine.top);
        }
        coroutine.pushFrame(meter, frame);
        coroutine.setTop(meter, end);
        if (prototype.variadic()) {
            coroutine.stack[coroutine.top++] = arg;
        }
    }

    /** Runs a coroutine until it yields or ends. Returns true and its values, or false and an error value. */
    public Object[] resume(Coroutine coroutine, Object[] arguments) {
        if (coroutine.status != Status.SUSPENDED) {
            return Values.of(false, "cannot resume " + coroutine.status.name().toLowerCase(Locale.ROOT) + " coroutine");
        } else if (nesting >= MAX_NESTING) {
            return Values.of(false, "C stack overflow");
        }
        Coroutine resumer = current;
        long unfinished = meter.unfinished;
        resumer.status = Status.NORMAL;
        coroutine.resumer = resumer;
        coroutine.status = Status.RUNNING;
        coroutine.nestingAtResume = ++nesting;
        current = coroutine;
        try {
            int first = coroutine.top;
            coroutine.pushAll(meter, arguments);
            if (coroutine.depth == 0) {
                enter(0, Instruction.ALL, null);
            } else {
                coroutine.popFrame(meter, first);
            }
            interpreter.run(coroutine, 1);
            if (coroutine.status == Status.SUSPENDED) {
                // The call of yield is still the innermost frame, and its arguments are the yielded values.
                return takeResults(coroutine, coroutine.frames[coroutine.depth - 1].base);
            }
            coroutine.status = Status.DEAD;
            return takeResults(coroutine, 0);
        } catch (LuaError error) {
            coroutine.unwind(0, 0);
            coroutine.status = Status.DEAD;
            meter.unfinished = unfinished;
            return Values.of(false, error.value());
        } finally {
            nesting--;
            coroutine.resumer = null;
            resumer.status = Status.RUNNING;
            current = resumer;
        }
    }

    /** Suspends the running coroutine as soon as the current library function returns. */
    public void suspend() {
        if (current == main || current.nestingAtResume != nesting) {
            throw error(0, "attempt to yield across metamethod/C-call boundary");
        }
        current.status = Status.SUSPENDED;
    }

    /** Returns the call that is {@code level} calls above the innermost call, or null if that call no longer exists. */
    Frame frame(long level) {
        if (level < 0 || level >= current.depth) {
            return null;
        }
        int index = current.depth - 1;
        for (long remaining = level; remaining > 0; remaining--) {
            if (current.frames[index--].replacedCaller && --remaining == 0) {
                return null;
            }
        }
        return current.frames[index];
    }

    /** Returns the Lua function that runs {@code level} calls above the innermost call, or null. */
    public Closure closureAt(long level) {
        Frame frame = frame(level);
        return frame == null ? null : frame.closure;
    }

    /** Returns the chunk name and the current line of the Lua function at the given level as "name:line", or null. */
    public String sourceLine(int level) {
        Closure closure = closureAt(level);
        return closure == null
                ? null
                : closure.prototype.chunk().source() + ":"
                        + frame(level).instruction().line();
    }

    /** Returns an error whose message starts with the position of the call at {@code level}, if that is Lua code. */
    public LuaError error(long level, String message) {
        Closure closure = closureAt(level);
        String position = closure == null
                ? ""
                : closure.prototype.chunk().position(frame(level).instruction().line());
        meter.allocateString((long) position.length() + message.length());
        return new LuaError(position.concat(message));
    }
}
