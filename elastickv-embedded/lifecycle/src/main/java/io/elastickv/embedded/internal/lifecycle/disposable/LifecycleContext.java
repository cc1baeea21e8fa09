package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * The objects that all parts of the protocol share.
 *
 * @param jobs runs each task on its own thread
 */
record LifecycleContext(
        LocalNode node,
        NodeConfig.Deployment settings,
        Environment environment,
        LongSupplier wallMillis,
        Executor jobs) {

    String name() {
        return node.self().name();
    }

    String id() {
        return node.self().id();
    }

    long nanos() {
        return environment.nanoTime();
    }

    /** Sleeps, and returns false if the thread is interrupted. */
    boolean pause(long millis) {
        return environment.pause(millis);
    }
}
