package io.elastickv.lua.internal.vm;

/**
 * The operations of the stack machine. The letters {@code a} and {@code b} name the operands of an {@link Instruction}.
 * A slot is a stack position relative to the first parameter of the running function. Local variables occupy the lowest
 * slots, and intermediate values lie above the local variables.
 */
public enum Op {
    /** Pushes the constant. */
    CONSTANT,
    /** Pushes the value of slot {@code a}. */
    GET_LOCAL,
    /** Pops a value into slot {@code a}. */
    SET_LOCAL,
    /** Pushes the value of upvalue {@code a}. */
    GET_UPVALUE,
    /** Pops a value into upvalue {@code a}. */
    SET_UPVALUE,
    /** Pushes the global variable that the constant names. */
    GET_GLOBAL,
    /** Pops a value into the global variable that the constant names. */
    SET_GLOBAL,
    /** Replaces a table with its field that the constant names. */
    GET_FIELD,
    /** Pops a value into a field of the table in slot {@code a}. The constant names the field. */
    SET_FIELD,
    /** Replaces a table and a key with the table's value for that key. */
    GET_INDEX,
    /** Pops a value into the table in slot {@code a}, under the key in the next slot. */
    SET_INDEX,
    /** Replaces an object with its method that the constant names, and pushes the object as the first argument. */
    GET_METHOD,
    /** Pushes a table with room for {@code a} list items and {@code b} other entries. */
    NEW_TABLE,
    /** Pops a key and a value into the new table in slot {@code a}. */
    INIT_ENTRY,
    /** Pops all values above slot {@code a} into the new table in that slot, starting at index {@code b}. */
    INIT_ITEMS,
    ADD,
    SUBTRACT,
    MULTIPLY,
    DIVIDE,
    MODULO,
    POWER,
    NEGATE,
    NOT,
    LENGTH,
    /** Replaces the top {@code a} values with their concatenation. */
    CONCAT,
    EQUAL,
    NOT_EQUAL,
    LESS,
    LESS_OR_EQUAL,
    GREATER,
    GREATER_OR_EQUAL,
    /** Continues at instruction {@code b}. */
    JUMP,
    /** Pops a value, and continues at instruction {@code b} if the value is false or nil. */
    JUMP_IF_FALSE,
    /** Continues at instruction {@code b} if the top value is false or nil, and otherwise pops the value. */
    AND,
    /** Pops the top value if the value is false or nil, and otherwise continues at instruction {@code b}. */
    OR,
    /** Discards slot {@code a} and all higher slots, and closes the upvalues that refer to the discarded slots. */
    TRIM,
    /** Calls the function in slot {@code a} with all higher slots as arguments, and keeps {@code b} results. */
    CALL,
    /** Works like {@link #CALL}, but a called Lua function replaces the running function. */
    TAIL_CALL,
    /** Returns the values of slot {@code a} and all higher slots. */
    RETURN,
    /** Pushes {@code b} of the variable arguments. */
    VARARGS,
    /** Pushes a closure of the prototype in the constant. */
    CLOSURE,
    /** Checks a numeric loop's start, limit and step, which begin at slot {@code a}, and continues at {@code b}. */
    FOR_PREPARE,
    /** Advances the numeric loop at slot {@code a}. Within the limit, pushes the counter and continues at {@code b}. */
    FOR_STEP,
    /** Saves the iterator's first result for the loop at slot {@code a}, or continues at {@code b} if that is nil. */
    FOR_NEXT
}
