package io.elastickv.embedded;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.transport.LinkFilter;
import java.util.function.LongSupplier;

/** Gives the tests of other packages access to the builder's package-private settings. */
public final class TestSettings {
    private TestSettings() {}

    public static Elastickv segmentBytes(Elastickv builder, long bytes) {
        return builder.segmentBytes(bytes);
    }

    public static Elastickv faults(Elastickv builder, LinkFilter links, LongSupplier wallMillis) {
        return builder.faults(links, wallMillis);
    }

    public static Elastickv driving(Elastickv builder, NodeConfig.Driving settings) {
        return builder.driving(settings);
    }

    public static Elastickv environment(Elastickv builder, NodeEnvironment environment) {
        return builder.environment(environment);
    }
}
