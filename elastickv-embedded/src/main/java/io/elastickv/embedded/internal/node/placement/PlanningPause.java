package io.elastickv.embedded.internal.node.placement;

import org.jspecify.annotations.Nullable;

/**
 * Lets the placement driver plan less often while the cluster is idle. Each planning pass reads the catalog, and so
 * keeps the catalog's replicas from becoming quiescent. Not thread-safe.
 */
final class PlanningPause {

    /** The idle time after which the pause begins, and the interval of the passes from then on. */
    static final long MILLIS = 10_000;

    private @Nullable Object known;
    private long changedMillis;
    private long plannedMillis;

    /**
     * Returns whether to skip a planning pass. Occasional passes remain, for rules that wait for time to pass.
     *
     * @param situation a value that changes with the planner's input, or null if the cluster is not idle
     */
    boolean skips(@Nullable Object situation, long nowMillis) {
        if (situation == null || !situation.equals(known)) {
            known = situation;
            changedMillis = nowMillis;
        }
        if (nowMillis - changedMillis >= MILLIS && nowMillis - plannedMillis < MILLIS) {
            return true;
        }
        plannedMillis = nowMillis;
        return false;
    }
}
