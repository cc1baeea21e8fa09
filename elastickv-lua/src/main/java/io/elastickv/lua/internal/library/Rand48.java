package io.elastickv.lua.internal.library;

/** The random number generator that POSIX specifies as {@code lrand48}. Each run has its own generator. */
public final class Rand48 {

    private long state;

    /** Creates a generator in the state that {@code srand48} sets for the seed. */
    public Rand48(int seed) {
        state = Integer.toUnsignedLong(seed) << 16 | 0x330E;
    }

    int next() {
        state = (state * 0x5DEECE66DL + 0xB) & ((1L << 48) - 1);
        return (int) (state >>> 17);
    }
}
