package io.elastickv.lua.internal.vm;

/** A function that is written in Lua, together with the variables that the function has captured. */
public final class Closure extends HeapObject {

    private static final int BYTES = 48;

    final Prototype prototype;
    final Upvalue[] upvalues;

    /** Creates a function. The interpreter fills in the upvalues. */
    public Closure(Meter meter, Prototype prototype) {
        meter.allocate(BYTES + (8L + Upvalue.BYTES) * prototype.captures().length);
        this.prototype = prototype;
        this.upvalues = new Upvalue[prototype.captures().length];
    }

    @Override
    long measure(Census census) {
        census.addAll(upvalues);
        census.add(prototype.chunk());
        return BYTES + 8L * upvalues.length;
    }
}
