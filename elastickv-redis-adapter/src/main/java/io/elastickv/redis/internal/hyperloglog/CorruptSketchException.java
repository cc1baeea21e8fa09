package io.elastickv.redis.internal.hyperloglog;

/** Thrown if a string has the header of a sketch, but does not describe exactly the expected number of registers. */
public final class CorruptSketchException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    CorruptSketchException() {
        super("the registers of a HyperLogLog are corrupt", null, false, false);
    }
}
