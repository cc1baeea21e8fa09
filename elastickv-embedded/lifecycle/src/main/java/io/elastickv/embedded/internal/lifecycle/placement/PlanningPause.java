package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.placement.driver.ReplicaSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets the placement driver plan less often while the cluster is idle. Each planning pass reads the catalog, and so
 * keeps the catalog's replicas from becoming quiescent. Not thread-safe.
 */
final class PlanningPause {

    /** The idle time after which the pause begins, and the interval of the passes from then on. */
    static final long MILLIS = 10_000;

    /** The planner's input in a cluster without load. */
    record Situation(long catalogIndex, List<Long> nodesUpSinceMillis, Map<Integer, ReplicaSet> members) {}

    private @Nullable Situation known;
    private long changedMillis;
    private long plannedMillis;

    /**
     * Returns whether to skip a planning pass. Occasional passes remain, for rules that wait for time to pass.
     *
     * @param situation the planner's input, or null if the cluster is not idle
     */
    boolean skips(@Nullable Situation situation, long nowMillis) {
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
