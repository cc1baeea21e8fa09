package io.elastickv.lua.internal.vm;

/**
 * An immutable compiled function.
 *
 * @param chunk the source text that contains the function
 * @param code the instructions
 * @param parameters the number of named parameters
 * @param variadic whether the function accepts variable arguments
 * @param argTable whether the slot after the parameters receives the variable arguments as the table {@code arg}
 * @param slots the number of stack slots that the function needs, apart from lists of variable length
 * @param captures for each upvalue, a slot of the enclosing function, or the complement of the index of an upvalue of
 *     the enclosing function
 */
public record Prototype(
        Chunk chunk,
        Instruction[] code,
        int parameters,
        boolean variadic,
        boolean argTable,
        int slots,
        int[] captures) {}
