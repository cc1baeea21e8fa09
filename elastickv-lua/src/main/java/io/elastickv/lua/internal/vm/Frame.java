package io.elastickv.lua.internal.vm;

/** A function call in progress. */
final class Frame {

    /** The running function, or null for a library function. */
    final Closure closure;

    /** The stack index of the first argument. The called function is directly below the first argument. */
    final int base;

    /** The number of results that the caller expects, or {@link Instruction#ALL}. */
    final int wanted;

    Object[] varargs = Values.NONE;

    /** The index of the next instruction. */
    int next;

    /** Whether a tail call has removed the frame of the calling function. */
    boolean replacedCaller;

    Frame(Closure closure, int base, int wanted) {
        this.closure = closure;
        this.base = base;
        this.wanted = wanted;
    }

    Instruction instruction() {
        return closure.prototype.code()[Math.max(0, next - 1)];
    }
}
