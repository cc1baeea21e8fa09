package io.elastickv.benchmarks.measure;

import java.lang.management.ManagementFactory;

/** Measures how busy the JIT compiler has been since this object was created. */
public final class CompilerClock {
    private static final double QUIET_SHARE = 0.15;

    private final long startMillis = compilationMillis();
    private final long startNanos = System.nanoTime();

    /** Returns the compiler's working time as a share of the elapsed time. */
    double busyShare() {
        return (compilationMillis() - startMillis) * 1e6 / (System.nanoTime() - startNanos);
    }

    /** Returns whether the compiler has had so little work that a warm-up may end. */
    public boolean wasQuiet() {
        return busyShare() < QUIET_SHARE;
    }

    private static long compilationMillis() {
        return ManagementFactory.getCompilationMXBean().getTotalCompilationTime();
    }
}
