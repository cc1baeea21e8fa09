package io.elastickv.embedded.internal.node.disposable;

import io.elastickv.embedded.internal.node.disposable.LocalNode.Standing;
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

    private final Surroundings around;
    private final BooleanSupplier mayServe;
    private final long startNanos;
    private volatile long foundingNanos;
    private volatile long lookedNanos;
    private volatile boolean blocked;
    private volatile boolean over;

    StartupProgress(Surroundings around, BooleanSupplier mayServe) {
        this.around = around;
        this.mayServe = mayServe;
        this.startNanos = around.nanos();
        this.foundingNanos = startNanos;
        this.lookedNanos = startNanos;
    }

    /** Records a look at the record, and whether the node now needs an operator. */
    void looked(ClusterRecord record, boolean needsOperator) {
        lookedNanos = around.nanos();
        blocked = needsOperator;
        if (!record.founder.isEmpty()) {
            foundingNanos = lookedNanos;
        }
    }

    /** Returns whether the startup is over, because the node has served or has ended. */
    boolean isOver() {
        if (!over) {
            Standing standing = around.node().standing();
            if ((standing.isInCluster() && standing.hasMajorities() && mayServe.getAsBoolean())
                    || around.node().hasEnded()
                    || around.nanos() - startNanos >= MAX_NANOS) {
                over = true;
            }
        }
        return over;
    }

    boolean isProgressing() {
        long now = around.nanos();
        return !isOver() && !blocked && now - lookedNanos < SILENCE_NANOS && now - foundingNanos < STEP_NANOS;
    }

    /** Blocks while the node makes progress, unless the thread is interrupted. */
    void await() {
        while (isProgressing() && around.pause(20)) {
            // The condition does the waiting.
        }
    }
}
