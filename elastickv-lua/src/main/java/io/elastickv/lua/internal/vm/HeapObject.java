package io.elastickv.lua.internal.vm;

/** A mutable Lua value that can refer to other values, and that {@link Census} therefore has to visit. */
abstract class HeapObject {

    /** The number of the last census that counted this object. */
    int lastCensus;

    /** Reports the values that this object refers to, and returns the size of the object itself in bytes. */
    abstract long measure(Census census);

    /** Returns whether the object belongs to a library that all runs share. */
    boolean shared() {
        return false;
    }
}
