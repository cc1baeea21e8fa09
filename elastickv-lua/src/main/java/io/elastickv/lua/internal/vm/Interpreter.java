package io.elastickv.lua.internal.vm;

/**
 * Executes the instructions of compiled Lua code.
 *
 * <p>An instruction leaves its operands on the stack until its result is known. The script's memory may be measured in
 * the middle of an instruction, and that measurement could miss operands that had already been popped.
 *
 * <p>An instruction that calls a metamethod runs other Lua code, which can make the stack grow into a new array. The
 * instruction must therefore store its result in the coroutine's current stack array, and not in an array that it
 * fetched before the call.
 */
final class Interpreter {

    private final Machine machine;
    private final Meter meter;
    private final Operators operators;

    Interpreter(Machine machine) {
        this.machine = machine;
        this.meter = machine.meter();
        this.operators = machine.operators();
    }

    /** Runs until the coroutine yields, or until fewer than {@code depth} calls remain. */
    void run(Coroutine co, int depth) {
        long unfinished = meter.unfinished;
        while (co.depth >= depth && co.status == Coroutine.Status.RUNNING) {
            runFrame(co, co.frames[co.depth - 1], unfinished);
        }
        meter.unfinished = unfinished;
    }

    /** Runs one function until the function calls another function or returns. */
    private void runFrame(Coroutine co, Frame frame, long unfinished) {
        Closure closure = frame.closure;
        Instruction[] code = closure.prototype.code();
        int base = frame.base;
        while (true) {
            meter.unfinished = unfinished;
            meter.step();
            Instruction in = code[frame.next++];
            Object[] stack = co.stack;
            int top = co.top;
            switch (in.op()) {
                case CONSTANT -> stack[co.top++] = in.constant();
                case GET_LOCAL -> stack[co.top++] = stack[base + in.a()];
                case SET_LOCAL -> stack[base + in.a()] = stack[--co.top];
                case GET_UPVALUE -> stack[co.top++] = closure.upvalues[in.a()].get();
                case SET_UPVALUE -> closure.upvalues[in.a()].set(stack[--co.top]);
                case GET_GLOBAL -> replace(co, top, operators.index(machine.globals(), in.constant(), null));
                case SET_GLOBAL -> assign(co, in, machine.globals(), in.constant());
                case GET_FIELD -> replace(co, top - 1, operators.index(stack[top - 1], in.constant(), in.origin(0)));
                case SET_FIELD -> assign(co, in, stack[base + in.a()], in.constant());
                case GET_INDEX -> replace(co, top - 2, operators.index(stack[top - 2], stack[top - 1], in.origin(0)));
                case SET_INDEX -> assign(co, in, stack[base + in.a()], stack[base + in.a() + 1]);
                case GET_METHOD -> {
                    Object self = stack[top - 1];
                    replace(co, top - 1, operators.index(self, in.constant(), in.origin(0)));
                    replace(co, top, self);
                }
                case NEW_TABLE -> replace(co, top, new Table(meter, in.a(), in.b()));
                case INIT_ENTRY -> {
                    operators.rawAssign((Table) stack[base + in.a()], stack[top - 2], stack[top - 1]);
                    co.top -= 2;
                }
                case INIT_ITEMS -> initItems(co, base + in.a(), in.b());
                case ADD, SUBTRACT, MULTIPLY, DIVIDE, MODULO, POWER -> {
                    if (stack[top - 2] instanceof Double x && stack[top - 1] instanceof Double y) {
                        replace(co, top - 2, Operators.compute(in.op(), x, y));
                    } else {
                        replace(co, top - 2, operators.arithmetic(in, stack[top - 2], stack[top - 1]));
                    }
                }
                case NEGATE -> replace(co, top - 1, operators.arithmetic(in, stack[top - 1], stack[top - 1]));
                case NOT -> stack[top - 1] = !Values.isTrue(stack[top - 1]);
                case LENGTH -> stack[top - 1] = operators.length(stack[top - 1], in.origin(0));
                case CONCAT -> operators.concatenate(co, in);
                case EQUAL -> replace(co, top - 2, operators.equal(stack[top - 2], stack[top - 1]));
                case NOT_EQUAL -> replace(co, top - 2, !operators.equal(stack[top - 2], stack[top - 1]));
                case LESS, LESS_OR_EQUAL ->
                    replace(co, top - 2, operators.less(stack[top - 2], stack[top - 1], in.op() != Op.LESS));
                case GREATER, GREATER_OR_EQUAL ->
                    replace(co, top - 2, operators.less(stack[top - 1], stack[top - 2], in.op() != Op.GREATER));
                case JUMP -> frame.next = in.b();
                case JUMP_IF_FALSE -> {
                    if (!Values.isTrue(stack[--co.top])) {
                        frame.next = in.b();
                    }
                }
                case AND, OR -> {
                    if (Values.isTrue(stack[top - 1]) == (in.op() == Op.OR)) {
                        frame.next = in.b();
                    } else {
                        co.top--;
                    }
                }
                case TRIM -> {
                    co.closeUpvalues(base + in.a());
                    co.top = base + in.a();
                }
                case CALL -> {
                    machine.enter(base + in.a(), in.b(), in.origin(0));
                    return;
                }
                case TAIL_CALL -> {
                    tailCall(co, frame, in);
                    return;
                }
                case RETURN -> {
                    co.popFrame(meter, base + in.a());
                    return;
                }
                case VARARGS -> {
                    co.pushAll(meter, frame.varargs);
                    if (in.b() != Instruction.ALL) {
                        co.setTop(meter, top + in.b());
                    }
                }
                case CLOSURE -> replace(co, top, instantiate(co, frame, (Prototype) in.constant()));
                case FOR_PREPARE -> {
                    prepareLoop(stack, base + in.a());
                    frame.next = in.b();
                }
                case FOR_STEP -> {
                    int slot = base + in.a();
                    double step = (Double) stack[slot + 2];
                    double limit = (Double) stack[slot + 1];
                    double counter = (Double) stack[slot] + step;
                    if (step > 0 ? counter <= limit : limit <= counter) {
                        stack[slot] = counter;
                        stack[co.top++] = stack[slot];
                        frame.next = in.b();
                    }
                }
                case FOR_NEXT -> {
                    Object control = stack[base + in.a() + 3];
                    stack[base + in.a() + 2] = control;
                    if (control == null) {
                        frame.next = in.b();
                    }
                }
            }
        }
    }

    /** Makes {@code value} the top of the stack, at the given index. */
    private static void replace(Coroutine co, int index, Object value) {
        co.stack[index] = value;
        co.top = index + 1;
    }

    private void assign(Coroutine co, Instruction in, Object target, Object key) {
        operators.assign(target, key, co.stack[co.top - 1], in.origin(0));
        co.top--;
    }

    private void initItems(Coroutine co, int slot, int firstIndex) {
        Table table = (Table) co.stack[slot];
        int count = co.top - slot - 1;
        table.reserveItems(meter, firstIndex + count - 1);
        for (int i = 0; i < count; i++) {
            table.setItem(meter, (long) firstIndex + i, co.stack[slot + 1 + i]);
        }
        co.top = slot + 1;
    }

    private void tailCall(Coroutine co, Frame frame, Instruction in) {
        int slot = frame.base + in.a();
        if (!(co.stack[slot] instanceof Closure)) {
            // The caller's frame stays, so that an error of a library function can name the line of the call.
            machine.enter(slot, Instruction.ALL, in.origin(0));
            return;
        }
        co.closeUpvalues(frame.base);
        int count = co.top - slot;
        System.arraycopy(co.stack, slot, co.stack, frame.base - 1, count);
        co.top = frame.base - 1 + count;
        co.depth--;
        machine.enter(frame.base - 1, frame.wanted, null);
        co.frames[co.depth - 1].replacedCaller = true;
    }

    private Closure instantiate(Coroutine co, Frame frame, Prototype prototype) {
        Closure created = new Closure(meter, prototype);
        int[] captures = prototype.captures();
        for (int i = 0; i < captures.length; i++) {
            int capture = captures[i];
            created.upvalues[i] = capture >= 0 ? co.capture(frame.base + capture) : frame.closure.upvalues[~capture];
        }
        return created;
    }

    private void prepareLoop(Object[] stack, int slot) {
        double start = loopNumber(stack[slot], "initial value");
        stack[slot + 1] = loopNumber(stack[slot + 1], "limit");
        double step = loopNumber(stack[slot + 2], "step");
        stack[slot + 2] = step;
        stack[slot] = start - step;
    }

    private double loopNumber(Object value, String role) {
        Double number = Values.toNumber(value);
        if (number == null) {
            throw machine.error(0, "'for' " + role + " must be a number");
        }
        return number;
    }
}
