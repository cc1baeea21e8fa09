package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.ShardState;
import org.jspecify.annotations.Nullable;

/**
 * One of the planner's rules, applied to one planning pass. The methods add to the plan in the name of that rule.
 * Shards and nodes are given by their indexes in {@link ShardTable} and {@link NodeTable}. Before a rule plans an
 * operation, the rule must check that the budget allows it.
 */
abstract class PlanRule {
    final PlanningPass planning;
    final NodeTable nodes;
    final ShardTable shards;
    final Targets targets;
    final Votes votes;
    final Domains domains;
    private final Rule rule;

    PlanRule(Rule rule, PlanningPass planning) {
        this.rule = rule;
        this.planning = planning;
        this.nodes = planning.nodes;
        this.shards = planning.shards;
        this.targets = planning.targets;
        this.votes = planning.votes;
        this.domains = planning.domains;
    }

    final void plan(Operation operation, String reason) {
        planning.add(rule, operation, reason);
    }

    /** Plans to transfer the shard's leadership from its current leader to node {@code to}. */
    final void planTransfer(int shard, int to, String reason) {
        ShardState state = shards.state(shard);
        String from = nodes.name(shards.leader[shard]);
        plan(new Operation.TransferLeader(state.id(), state.epoch(), from, nodes.name(to)), reason);
    }

    final void planMove(int shard, int from, int to, String reason) {
        ShardState state = shards.state(shard);
        plan(new Operation.MoveReplica(state.id(), state.epoch(), nodes.name(from), nodes.name(to)), reason);
    }

    final void planMerge(int left, int right, String reason) {
        ShardState one = shards.state(left);
        ShardState other = shards.state(right);
        plan(new Operation.MergeShards(one.id(), one.epoch(), other.id(), other.epoch()), reason);
    }

    final void recordNotDone(String subject, String reason) {
        planning.recordNotDone(rule, subject, reason);
    }

    final void recordNotDone(int shard, String reason) {
        planning.recordNotDone(rule, shard, new Obstacle(reason));
    }

    /** Returns whether there is a refusal, and if so records it as the reason why the shard is left alone. */
    final boolean isRefused(int shard, @Nullable String refusal) {
        return refusal != null && isRefused(shard, new Obstacle(refusal));
    }

    final boolean isRefused(int shard, @Nullable Obstacle refusal) {
        if (refusal != null) {
            planning.recordNotDone(rule, shard, refusal);
        }
        return refusal != null;
    }

    /** Returns whether the budget allows another operation. Records the reason if it does not. */
    final boolean roomFor(int shard) {
        return planning.roomFor(rule, shard);
    }
}
