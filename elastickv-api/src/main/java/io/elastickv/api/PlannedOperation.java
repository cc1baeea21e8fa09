package io.elastickv.api;

import java.util.Objects;
import java.util.OptionalInt;

/**
 * A placement operation that the cluster would start at this time, as listed in a {@link PlanInfo}.
 *
 * @param kind the kind of operation
 * @param shard the ID of the affected shard, or empty if the operation affects a whole node or the catalog (the Raft
 *     group that stores the cluster's metadata)
 * @param what a human-readable description of the change
 * @param rule the planner rule that proposes the operation
 * @param reason a human-readable explanation, including the measurements that led to the proposal
 */
public record PlannedOperation(OperationInfo.Kind kind, OptionalInt shard, String what, String rule, String reason) {

    /**
     * Creates an instance.
     *
     * @param kind the kind of operation
     * @param shard the ID of the affected shard, or empty if the operation affects a whole node or the catalog (the
     *     Raft group that stores the cluster's metadata)
     * @param what a human-readable description of the change
     * @param rule the planner rule that proposes the operation
     * @param reason a human-readable explanation, including the measurements that led to the proposal
     * @throws NullPointerException if {@code kind} or {@code shard} is null
     */
    public PlannedOperation {
        Objects.requireNonNull(kind);
        Objects.requireNonNull(shard);
    }
}
