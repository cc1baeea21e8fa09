package io.elastickv.lua.internal.compiler;

import io.elastickv.lua.internal.vm.Origin;

/**
 * An expression that has been parsed, but whose code cannot be completed until the compiler sees how the expression is
 * used. For example, after parsing {@code t.x}, the compiler does not know yet whether the field is read or assigned.
 * After parsing {@code f()}, the compiler does not know yet whether one result or several are needed.
 *
 * @param kind the form of the expression
 * @param index the slot of a local variable, of an indexed table or of a first result, or the index of an upvalue
 * @param origin the name of the expression in error messages, or null
 * @param owner the name of the indexed table in error messages, or null
 * @param instruction the instruction of a call, of {@code ...}, of a constant or of a concatenation, and otherwise null
 */
record Operand(Kind kind, int index, Origin origin, Origin owner, DraftInstruction instruction) {

    /** A value that is already on top of the stack and has no name. */
    static final Operand PUSHED = pushed(null, null);

    enum Kind {
        /** One value that is on top of the stack. */
        PUSHED,
        LOCAL,
        UPVALUE,
        GLOBAL,
        /** A field with a constant name. The table is on the stack. */
        FIELD,
        /** An entry with a computed key. The table and the key are on the stack. */
        ENTRY,
        CALL,
        VARARGS
    }

    static Operand pushed(Origin origin, DraftInstruction instruction) {
        return new Operand(Kind.PUSHED, 0, origin, null, instruction);
    }

    boolean hasSeveralValues() {
        return kind == Kind.CALL || kind == Kind.VARARGS;
    }

    boolean isAssignable() {
        return kind != Kind.PUSHED && !hasSeveralValues();
    }
}
