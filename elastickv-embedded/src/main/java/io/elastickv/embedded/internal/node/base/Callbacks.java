package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.routing.CallbackBatcher;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's callbacks, on its executor if it gave one and otherwise on the node's threads. Thread-safe.
 */
public final class Callbacks {

    private static final long HELP_MILLIS = 100;

    /** Null if the application has chosen none. */
    private final @Nullable CallbackExecutor chosen;

    private final Executor executor;
    private final CallbackBatcher completing;

    public Callbacks(NodeConfig config, NodeThreads threads) {
        Executor given = config.calls().callbackExecutor();
        this.chosen = given == null ? null : new CallbackExecutor(config.name(), given, threads.callbacks());
        this.executor = chosen == null ? threads.callbacks() : chosen;
        this.completing = new CallbackBatcher(executor);
    }

    /** Runs one task after the other. */
    public Executor executor() {
        return executor;
    }

    /** Completes futures, many at a time. */
    public CallbackBatcher completing() {
        return completing;
    }

    /** Begins to look for what was left undone, every now and then. */
    public void begin(NodeThreads threads) {
        threads.every(HELP_MILLIS, completing::help);
        if (chosen != null) {
            threads.every(HELP_MILLIS, chosen::help);
        }
    }
}
