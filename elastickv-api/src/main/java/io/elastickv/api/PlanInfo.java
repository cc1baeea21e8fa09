package io.elastickv.api;

import java.util.List;
import java.util.Objects;

/**
 * The placement operations, such as shard splits and replica moves, that the cluster would start now. A plan also lists
 * the operations that the cluster considered and rejected. {@link ClusterView#plan} computes a plan as a dry run,
 * without changing anything.
 *
 * @param operations the operations that would be started, most urgent first. All of them can run at the same time
 *     without exceeding the cluster's limits on concurrent changes.
 * @param notDone the changes that were considered and rejected
 * @param summary a one-line description of the cluster as the planner saw it
 * @param automation the automation level, which determines the operations that the cluster starts automatically
 */
public record PlanInfo(
        List<PlannedOperation> operations, List<NotDone> notDone, String summary, Automation automation) {

    /**
     * Creates an instance with unmodifiable copies of the lists.
     *
     * @param operations the operations that would be started, most urgent first. All of them can run at the same time
     *     without exceeding the cluster's limits on concurrent changes.
     * @param notDone the changes that were considered and rejected
     * @param summary a one-line description of the cluster as the planner saw it
     * @param automation the automation level, which determines the operations that the cluster starts automatically
     */
    public PlanInfo {
        operations = List.copyOf(operations);
        notDone = List.copyOf(notDone);
        Objects.requireNonNull(automation);
    }

    /**
     * A change that the planner considered and rejected.
     *
     * @param rule the planner rule that proposed the change
     * @param subject the thing that the rejected change would have affected, such as "shard 12". If this record stands
     *     for several rejected changes, only the first subject is named.
     * @param reason the reason why the change was rejected
     * @param count the number of changes that were rejected for the same reason, including this change
     */
    public record NotDone(String rule, String subject, String reason, int count) {}
}
