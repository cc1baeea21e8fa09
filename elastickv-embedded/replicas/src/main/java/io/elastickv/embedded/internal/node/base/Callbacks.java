package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.client.CallbackBatcher;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's callbacks on the application's executor, or on the node's threads if the application supplied
 * no executor. Thread-safe.
 */
public final class Callbacks {

    private static final long HELP_MILLIS = 100;

    /** Null if the application supplied no executor. */
    private final @Nullable CallbackExecutor chosen;

    private final Executor executor;
    private final CallbackBatcher completing;
    private final CallbackBatcher listening;
    private final CallbackBatcher own;
    private final CallbackBatcher functions;
    private final Executor functionExecutor;

    public Callbacks(NodeConfig config, NodeThreads threads) {
        Executor given = config.calls().callbackExecutor();
        this.chosen = given == null ? null : new CallbackExecutor(config.name(), given, threads.callbacks());
        this.executor = chosen == null ? threads.callbacks() : chosen;
        this.completing = new CallbackBatcher(executor);
        this.listening = CallbackBatcher.forSubscribers(executor);
        this.functions = CallbackBatcher.forBlockingCallbacks(threads.callbacks());
        this.functionExecutor = functions::add;
        this.own = new CallbackBatcher(threads.callbacks());
    }

    /** Returns the executor that runs callbacks individually, without batching. */
    public Executor executor() {
        return executor;
    }

    /** Returns the batcher that completes the futures of operations in batches. */
    public CallbackBatcher completing() {
        return completing;
    }

    /**
     * Returns the executor that calls the subscribers of watches and topics. The executor runs its tasks in batches.
     * Tasks that complete futures never share a batch with subscribers, so a slow subscriber does not delay a future.
     */
    public Executor listening() {
        return listening::add;
    }

    /**
     * Returns an executor for internal work that callers may be waiting for. The work never runs on the application's
     * executor. If that executor had only one thread and the waiting caller occupied the thread, the work would never
     * run.
     */
    public Executor own() {
        return own::add;
    }

    /**
     * Returns the executor for application-defined functions that operate on keys of the store. These functions run on
     * the node's threads, never on the application's executor. A function may be slow, so it is never put into the same
     * batch of tasks as other kinds of work.
     */
    public Executor functions() {
        return functionExecutor;
    }

    /**
     * Schedules periodic checks that find and run two kinds of delayed callbacks. The first kind is stuck behind a slow
     * callback in the same batch. The second kind was dropped by the application's executor.
     */
    public void begin(NodeThreads threads) {
        List.of(completing, listening, own, functions).forEach(batcher -> threads.every(HELP_MILLIS, batcher::help));
        if (chosen != null) {
            threads.every(HELP_MILLIS, chosen::help);
        }
    }
}
