package io.elastickv.embedded.internal.placement.plan.model;

import java.util.List;

/**
 * The result of a planning pass. A plan lists the operations to start and the actions that were considered but not
 * taken, each with a reason.
 *
 * @param operations the operations to start, most urgent first. All of them may start at once without exceeding the
 *     limits on concurrent operations.
 * @param notDone the actions that were not taken, grouped by rule and reason
 * @param summary a one-line summary of the cluster as the planner saw it
 */
public record Plan(List<Step> operations, List<NotDone> notDone, String summary) {

    public Plan {
        operations = List.copyOf(operations);
        notDone = List.copyOf(notDone);
    }

    /**
     * An operation to start.
     *
     * @param rule the rule that proposes the operation
     * @param operation the operation
     * @param reason the reason as text for operators, including the relevant measurements
     */
    public record Step(Rule rule, Operation operation, String reason) {}

    /**
     * A group of actions that one planning rule considered but did not take. All actions in the group were skipped for
     * the same reason.
     *
     * @param rule the rule that considered the actions
     * @param subject the subject of the first action in the group, for example "shard 12"
     * @param reason the reason why the actions were not taken
     * @param lacksMemory whether the reason is a shortage of memory, which usually needs an operator's attention
     * @param count the number of actions in the group
     */
    public record NotDone(Rule rule, String subject, String reason, boolean lacksMemory, int count) {}
}
