package io.elastickv.lua.internal.vm;

/**
 * A local variable that a closure has captured. While the variable's block is running, the upvalue is open and refers
 * to the variable's stack slot. When the block ends, the upvalue is closed and holds the value itself.
 */
final class Upvalue extends HeapObject {

    static final int BYTES = 32;

    final int index;

    /** The open upvalue with the next lower stack index. */
    Upvalue below;

    private Coroutine owner;
    private Object value;

    Upvalue(Coroutine owner, int index, Upvalue below) {
        this.owner = owner;
        this.index = index;
        this.below = below;
    }

    Object get() {
        return owner == null ? value : owner.stack[index];
    }

    void set(Object newValue) {
        if (owner == null) {
            value = newValue;
        } else {
            owner.stack[index] = newValue;
        }
    }

    void close() {
        value = owner.stack[index];
        owner = null;
        below = null;
    }

    @Override
    long measure(Census census) {
        census.add(owner);
        census.add(value);
        return BYTES;
    }
}
