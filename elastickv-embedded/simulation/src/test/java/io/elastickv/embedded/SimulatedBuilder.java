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

    /** Limits the rate at which the node sends snapshots. */
    public static void withSnapshotRate(Elastickv builder, long bytesPerSecond) {
        builder.snapshotBytesPerSecond(bytesPerSecond);
    }

    /** Makes a light load fill and reuse the log within minutes, as a heavy load does with the default sizes. */
    public static void withMediumLog(Elastickv builder) {
        builder.checkpoints(64 << 10, 512 << 10);
    }

    /** Makes the node discard its log entries after a few writes. */
    public static void withSmallLog(Elastickv builder) {
        builder.segmentBytes(8 << 10).checkpoints(1 << 10, 8 << 10);
    }
}
