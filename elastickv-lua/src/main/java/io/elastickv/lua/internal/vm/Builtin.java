package io.elastickv.lua.internal.vm;

/** A library function, which is written in Java. */
public final class Builtin extends HeapObject {

    private static final int BYTES = 128;

    /** The code of a library function. */
    @FunctionalInterface
    public interface Body {
        /** Returns one Lua value, or an {@code Object[]} of any number of Lua values. */
        Object call(Arguments arguments);
    }

    final Body body;
    private final Object[] captured;

    /** Creates a function without state, which all runs share. */
    public Builtin(Body body) {
        this.body = body;
        this.captured = null;
    }

    /** Creates a function for one run. {@code captured} lists the Lua values that {@code body} keeps in memory. */
    public Builtin(Meter meter, Body body, Object... captured) {
        meter.allocate(BYTES);
        this.body = body;
        this.captured = captured;
    }

    @Override
    boolean shared() {
        return captured == null;
    }

    @Override
    long measure(Census census) {
        census.addAll(captured);
        return BYTES;
    }
}
