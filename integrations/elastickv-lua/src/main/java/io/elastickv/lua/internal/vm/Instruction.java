package io.elastickv.lua.internal.vm;

/** One step of a compiled function. Only the compiler modifies an instruction, so runs can share compiled code. */
public final class Instruction {

    /** The result count that requests all results of a call, or all variable arguments. */
    public static final int ALL = -1;

    public Op op;
    public int a;
    public int b;
    public int line;
    public Object constant;

    /** The origins of the operands, from left to right. The array and each element may be null. */
    public Origin[] origins;

    /** Creates an instruction for the given source line. */
    public Instruction(Op op, int a, int line) {
        this.op = op;
        this.a = a;
        this.line = line;
    }

    Origin origin(int operand) {
        return origins == null || operand >= origins.length ? null : origins[operand];
    }
}
