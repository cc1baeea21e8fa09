package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import java.util.function.BooleanSupplier;

/**
 * Tells whether a node that has never served is still on its way there, so that the application's first calls should
 * wait instead of timing out. Thread-safe.
 */
final class StartupProgress {

    /** The longest silence of the meeting place that does not count as an outage. */
    private static final long SILENCE_NANOS = 3_000_000_000L;

    /** The time for joining, or for a roll call and its repetition. A restore starts this time anew. */
    private static final long STEP_NANOS = 60_000_000_000L;

    private static final long MAX_NANOS = 600_000_000_000L;

    private final LifecycleContext context;
    private final BooleanSupplier mayServe;
    private final BooleanSupplier isLeaving;
    private final long startNanos;
    private volatile long foundingNanos;
    private volatile long polledNanos;
    private volatile boolean blocked;
    private volatile boolean over;

    StartupProgress(LifecycleContext context, BooleanSupplier mayServe, BooleanSupplier isLeaving) {
        this.isLeaving = isLeaving;
        this.context = context;
        this.mayServe = mayServe;
        this.startNanos = context.nanos();
        this.foundingNanos = startNanos;
        this.polledNanos = startNanos;
    }

    /** Records a poll of the record, and whether the node now needs an operator. */
    void polled(ClusterRecord record, boolean needsOperator) {
        polledNanos = context.nanos();
        blocked = needsOperator;
        if (!record.founder.isEmpty()) {
            foundingNanos = polledNanos;
        }
    }

    /** Returns whether the startup is over, because the node has served, is leaving or has ended. */
    boolean isOver() {
        if (!over) {
            NodeView view = context.node().view();
            if ((view.isInCluster() && view.hasMajorities() && mayServe.getAsBoolean())
                    || context.node().hasEnded()
                    || isLeaving.getAsBoolean()
                    || context.nanos() - startNanos >= MAX_NANOS) {
                over = true;
            }
        }
        return over;
    }

    boolean isProgressing() {
        long now = context.nanos();
        return !isOver() && !blocked && now - polledNanos < SILENCE_NANOS && now - foundingNanos < STEP_NANOS;
    }

    /** Blocks while the node makes progress, unless the thread is interrupted. */
    void await() {
        while (isProgressing() && context.pause(20)) {
            // Each iteration has waited briefly.
        }
    }
}
