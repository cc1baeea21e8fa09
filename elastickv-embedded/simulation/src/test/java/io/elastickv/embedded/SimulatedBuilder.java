package io.elastickv.embedded;

import io.elastickv.embedded.internal.node.base.NodeEnvironment;

/** Gives the simulation access to the builder's settings for tests. */
public final class SimulatedBuilder {
    private SimulatedBuilder() {}

    /** Returns a builder whose node runs in the given environment. */
    public static Elastickv in(NodeEnvironment environment) {
        return Elastickv.builder()
                .environment(environment)
                .segmentBytes(64 << 10)
                .storage(StorageEngine.HEAP)
                .eventLoops(1)
                .closeOnShutdown(false);
    }
}
