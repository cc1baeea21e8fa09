package io.elastickv.lua.internal.compiler;

import io.elastickv.lua.internal.compiler.Operand.Kind;
import io.elastickv.lua.internal.vm.Instruction;
import io.elastickv.lua.internal.vm.Op;
import io.elastickv.lua.internal.vm.Origin;
import io.elastickv.lua.internal.vm.Prototype;
import java.util.ArrayList;
import java.util.List;

/** Collects the instructions of one function, and tracks the function's variables and the height of its stack. */
final class FunctionBuilder {

    private static final int MAX_LOCALS = 200;
    private static final int MAX_UPVALUES = 60;
    private static final int INSTRUCTION_BYTES = 80;
    private static final int FUNCTION_BYTES = 128;

    final FunctionBuilder enclosing;

    /** The number of occupied slots at the current point of the code. */
    int height;

    /** The jumps that leave the innermost loop, or null outside of loops. */
    List<DraftInstruction> breaks;

    private final Lexer lexer;
    private final int firstLine;
    private final List<DraftInstruction> code = new ArrayList<>();
    private final List<String> locals = new ArrayList<>();
    private final List<Integer> captures = new ArrayList<>();
    private int maxHeight;
    private int parameters;
    private boolean variadic;
    private boolean usesVarargs;

    FunctionBuilder(Lexer lexer, FunctionBuilder enclosing, int firstLine) {
        this.lexer = lexer;
        this.enclosing = enclosing;
        this.firstLine = firstLine;
        lexer.allocate(FUNCTION_BYTES);
    }

    /** Ends the parameter list. All variables that have been declared so far are the parameters. */
    void endParameters(boolean acceptsVarargs) {
        parameters = locals.size();
        variadic = acceptsVarargs;
        if (variadic) {
            // Lua 5.1 gives each variadic function, except for the main function, the local variable "arg".
            declare(enclosing == null ? "(arg)" : "arg");
        }
        height = locals.size();
        maxHeight = height;
    }

    Prototype finish() {
        emit(Op.RETURN, height, 0);
        Instruction[] instructions = new Instruction[code.size()];
        for (int i = 0; i < instructions.length; i++) {
            // Drops each draft at once, because the script's memory limit counts only one object per instruction.
            instructions[i] = code.set(i, null).finish();
        }
        return new Prototype(
                lexer.chunk(),
                instructions,
                parameters,
                variadic,
                variadic && !usesVarargs && enclosing != null,
                maxHeight + 1,
                captures.stream().mapToInt(Integer::intValue).toArray());
    }

    /** Appends an instruction that changes the height of the stack by {@code growth}. */
    DraftInstruction emit(Op op, int a, int growth, Origin... origins) {
        lexer.allocate(INSTRUCTION_BYTES);
        DraftInstruction instruction = new DraftInstruction(op, a, lexer.previousLine());
        for (Origin origin : origins) {
            if (origin != null) {
                instruction.origins = origins;
            }
        }
        code.add(instruction);
        setHeight(height + growth);
        return instruction;
    }

    void setHeight(int newHeight) {
        height = newHeight;
        maxHeight = Math.max(maxHeight, height);
    }

    Operand constant(Object value) {
        DraftInstruction instruction = emit(Op.CONSTANT, 0, 1);
        instruction.constant = value;
        return Operand.pushed(null, instruction);
    }

    /** Returns the index that the next instruction will have. */
    int here() {
        return code.size();
    }

    /** Makes a jump continue at the next instruction. */
    void land(DraftInstruction jump) {
        jump.b = here();
    }

    /** Gives a name to the lowest slot that has none. */
    void declare(String name) {
        checkLimit(locals.size() + 1, MAX_LOCALS, "local variables");
        locals.add(name);
    }

    /** Discards the given slot and all higher slots, and ends the scope of their variables. */
    void trim(int slot) {
        emit(Op.TRIM, slot, slot - height);
        locals.subList(Math.min(slot, locals.size()), locals.size()).clear();
    }

    void trimIfNeeded(int slot) {
        if (height > slot) {
            trim(slot);
        }
    }

    void checkLimit(int count, int limit, String things) {
        if (count > limit) {
            String function = enclosing == null ? "main function" : "function at line " + firstLine;
            throw lexer.plainError(function + " has more than " + limit + " " + things);
        }
    }

    Operand variable(String name) {
        int slot = locals.lastIndexOf(name);
        if (slot >= 0) {
            return new Operand(Kind.LOCAL, slot, new Origin("local", name), null, null);
        }
        Operand outer = enclosing == null ? null : enclosing.variable(name);
        if (outer == null || outer.kind() == Kind.GLOBAL) {
            return new Operand(Kind.GLOBAL, 0, new Origin("global", name), null, null);
        }
        Integer capture = outer.kind() == Kind.LOCAL ? outer.index() : ~outer.index();
        if (!captures.contains(capture)) {
            checkLimit(captures.size() + 1, MAX_UPVALUES, "upvalues");
            lexer.allocate(4);
            captures.add(capture);
        }
        return new Operand(Kind.UPVALUE, captures.indexOf(capture), new Origin("upvalue", name), null, null);
    }

    Operand varargs() {
        if (!variadic) {
            throw lexer.error("cannot use '...' outside a vararg function");
        }
        usesVarargs = true;
        int slot = height;
        return new Operand(Kind.VARARGS, slot, null, null, emit(Op.VARARGS, 0, 1));
    }

    /** Leaves exactly one value of the operand on top of the stack, and returns the operand's origin. */
    Origin push(Operand operand) {
        switch (operand.kind()) {
            case LOCAL -> emit(Op.GET_LOCAL, operand.index(), 1);
            case UPVALUE -> emit(Op.GET_UPVALUE, operand.index(), 1);
            case GLOBAL -> emit(Op.GET_GLOBAL, 0, 1).constant = operand.origin().name();
            case FIELD ->
                emit(Op.GET_FIELD, 0, 0, operand.owner()).constant =
                        operand.origin().name();
            case ENTRY -> emit(Op.GET_INDEX, 0, -1, operand.owner());
            case CALL, VARARGS -> keepValues(operand, 1);
            case PUSHED -> {}
        }
        return operand.origin();
    }

    /** Leaves all values of the operand on top of the stack. */
    void pushAll(Operand operand) {
        if (operand.hasSeveralValues()) {
            operand.instruction().b = Instruction.ALL;
        } else {
            push(operand);
        }
    }

    /** Makes a call or {@code ...} yield exactly {@code count} values. */
    void keepValues(Operand operand, int count) {
        operand.instruction().b = count;
        setHeight(operand.index() + count);
    }

    /** Pops the top value into a variable. The table and the key of an indexed variable stay on the stack. */
    DraftInstruction store(Operand target) {
        Op op = switch (target.kind()) {
            case LOCAL -> Op.SET_LOCAL;
            case UPVALUE -> Op.SET_UPVALUE;
            case GLOBAL -> Op.SET_GLOBAL;
            case FIELD -> Op.SET_FIELD;
            case ENTRY -> Op.SET_INDEX;
            default -> throw new IllegalArgumentException(target.kind() + " is not a variable");
        };
        DraftInstruction instruction = emit(op, target.index(), -1, target.owner());
        instruction.constant = target.origin().name();
        return instruction;
    }
}
