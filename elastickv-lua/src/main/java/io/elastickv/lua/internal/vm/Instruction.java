package io.elastickv.lua.internal.vm;

/**
 * One step of a compiled function. Instructions never change, so runs can share compiled code.
 *
 * @param origins the origins of the operands, from left to right. The array and each element may be null.
 */
public record Instruction(Op op, int a, int b, int line, Object constant, Origin[] origins) {

    /** The result count that requests all results of a call, or all variable arguments. */
    public static final int ALL = -1;

    Origin origin(int operand) {
        return origins == null || operand >= origins.length ? null : origins[operand];
    }
}
