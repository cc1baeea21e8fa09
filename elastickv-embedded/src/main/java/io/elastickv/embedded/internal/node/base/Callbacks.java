package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.routing.CallbackBatcher;
import java.util.List;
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
    private final CallbackBatcher listening;
    private final CallbackBatcher own;
    private final CallbackBatcher functions;

    public Callbacks(NodeConfig config, NodeThreads threads) {
        Executor given = config.calls().callbackExecutor();
        this.chosen = given == null ? null : new CallbackExecutor(config.name(), given, threads.callbacks());
        this.executor = chosen == null ? threads.callbacks() : chosen;
        this.completing = new CallbackBatcher(executor);
        this.listening = new CallbackBatcher(executor);
        this.functions = new CallbackBatcher(threads.callbacks());
        this.own = new CallbackBatcher(threads.callbacks());
    }

    /** Runs one task after the other. */
    public Executor executor() {
        return executor;
    }

    /** Completes futures, many at a time. */
    public CallbackBatcher completing() {
        return completing;
    }

    /** Calls the subscribers of watches, in batches of their own: no future waits behind a slow one. */
    public Executor listening() {
        return listening::add;
    }

    /** Runs what callers may wait for; not on the application's executor, whose thread may be the one that waits. */
    public Executor own() {
        return own::add;
    }

    /** As {@link #own}, for functions on keys, which may be slow. */
    public Executor functions() {
        return functions::add;
    }

    /** Begins to look for what was left undone, every now and then. */
    public void begin(NodeThreads threads) {
        List.of(completing, listening, own, functions).forEach(batcher -> threads.every(HELP_MILLIS, batcher::help));
        if (chosen != null) {
            threads.every(HELP_MILLIS, chosen::help);
        }
    }
}
