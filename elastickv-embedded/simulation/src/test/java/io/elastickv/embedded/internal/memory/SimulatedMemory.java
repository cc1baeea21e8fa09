package io.elastickv.embedded.internal.memory;

/** Describes a memory that is independent of the other simulated nodes in this JVM. */
public final class SimulatedMemory {
    private SimulatedMemory() {}

    /** Returns the guard of a memory that never fills up. */
    public static MemoryGuard ample(String node) {
        return new MemoryGuard(node, 1L << 30, () -> 0, null, 1L << 30, () -> 0);
    }
}
