package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
import io.elastickv.embedded.internal.placement.plan.Planner;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Operation.OfReplicas;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import java.util.Map;

/**
 * The steps that add, remove, move and replace replicas. A new replica is always added before the old replica is
 * removed. If the old replica is the leader, it transfers its leadership before it is removed.
 *
 * <p>An operation that adds a replica can be rolled back only until the new replica becomes a voter. From then on, the
 * operation must continue.
 */
final class ReplicaSteps extends Steps {
    private final OfReplicas task;

    ReplicaSteps(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        super(operation, context, attempt);
        this.task = (OfReplicas) operation.operation();
    }

    @Override
    StepResult step() {
        ReplicaSet known = context.members().get(task.shard());
        if (known != null && known.replicas().isEmpty()) {
            return StepResult.failed("the shard has no replica left", edit -> {});
        }
        String adds = task.adds();
        String removes = task.removes();
        return switch (at.phase()) {
            case ADD -> adds == null ? StepResult.STAY : add(adds);
            case TAKE_BACK -> adds == null ? StepResult.STAY : rollBack(adds);
            default -> removes == null ? StepResult.STAY : remove(removes);
        };
    }

    @Override
    StepResult abort(String why) {
        return switch (at.phase()) {
            case ADD -> startRollback(why);
            case TAKE_BACK ->
                StepResult.failed(
                        at.note() + "; the new replica could not be removed again: " + why, this::stampFailure);
            default ->
                StepResult.failed(
                        task.adds() == null
                                ? why
                                : "the new replica is a voter, but the old replica could not be removed: " + why,
                        this::stampFailure);
        };
    }

    @Override
    StepResult giveWay(String why) {
        return at.phase() == Phase.ADD ? withdraw(why) : StepResult.STAY;
    }

    /**
     * Returns true once the operation has moved past its first step. Aborting from that point on would leave the shard
     * with a surplus replica or a learner.
     */
    @Override
    boolean isHalfDone() {
        return at.number() > 0;
    }

    private StepResult add(String node) {
        CatalogNode target = context.catalog().nodes().get(node);
        if (target == null) {
            return startRollback("node " + node + " is no longer a member of the cluster");
        }
        // A short pause of the target does not discard the copy. Otherwise a target that is short of processor time
        // would have to start over after each pause, and would never finish.
        if (context.isDeparting(node)) {
            return withdraw("the disposable node " + node + " is stopping or does not answer");
        }
        Answer answer = recordAnswer(
                task instanceof Operation.AddLearner
                        ? actions.addLearner(task.shard(), node)
                        : actions.addReplica(task.shard(), node));
        if (answer.state() == Answer.State.LATER && context.awaitsHandOver(task)) {
            removeOverdueVoter();
        }
        return switch (answer.state()) {
            case DONE -> added();
            // A disposable node gets replicas right after it has joined, when the shard's leader may not know it yet.
            case REFUSED ->
                context.isDisposable(node) && !attempt.hasStalled(HandOverRule.RETRY_MILLIS, context.now())
                        ? StepResult.STAY
                        : startRollback(answer.text());
            default -> StepResult.STAY;
        };
    }

    /** A copy can outlast a stopping node, and the group can run no second operation that would remove the node. */
    private void removeOverdueVoter() {
        int group = task.shard();
        Views views = new Views(context, Map.of());
        String node =
                Planner.overdueVoter(group, group == Catalog.GROUP ? views.self() : views.shards(), context.now());
        if (node == null) {
            return;
        }
        String successor = context.successorOf(group, node);
        if (!node.equals(context.leaderOf(group))) {
            actions.removeReplica(group, node, stayingVoters(node, views.replicationFactor(group)));
        } else if (successor != null) {
            actions.transfer(group, successor);
        }
    }

    private StepResult added() {
        if (task.removes() != null) {
            return StepResult.to(at.then(Phase.REMOVE, context.now()));
        }
        return StepResult.done("", edit -> stampMove(edit, task.shard(), context.now()));
    }

    /** Starts a rollback without recording that the target node has refused a replica. */
    private StepResult withdraw(String why) {
        return StepResult.to(at.then(Phase.TAKE_BACK, context.now()).noting(why));
    }

    private StepResult startRollback(String why) {
        return StepResult.to(at.then(Phase.TAKE_BACK, context.now()).noting(why), edit -> {
            CatalogNode target = task.adds() == null ? null : edit.node(task.adds());
            if (target != null) {
                edit.put(target.refused(context.now()));
            }
        });
    }

    private StepResult rollBack(String node) {
        ReplicaState replica = context.replica(task.shard(), node);
        if (replica != null && replica.voter()) {
            // The rollback came too late: the new replica is already a voter. Completing the operation is now less work
            // than undoing it.
            return added();
        }
        Answer answer = recordAnswer(actions.removeReplica(task.shard(), node, 0));
        String why = at.note();
        return switch (answer.state()) {
            case DONE -> {
                // This step rolls back an attempt to add a replica, and the replica is now not in the group. However,
                // an earlier request to add it may still be in flight, and could bring the replica back. Requests are
                // assumed to arrive within the setting settleMillis, so wait that long before declaring the rollback
                // complete. A hand-over cannot wait that long for the shard, so for a disposable node, only the node's
                // release waits (see DriverContext.whyNotEmpty).
                yield context.isDisposable(node)
                                || (attempt.hasSettled(context)
                                        && context.now() - context.period().seenSince(operation)
                                                >= context.settings().settleMillis())
                        ? StepResult.undone(why, this::stampFailure)
                        : StepResult.STAY;
            }
            case REFUSED ->
                StepResult.failed(
                        why + "; the operation could not be rolled back, because the request to remove the newly"
                                + " added replica was refused: " + answer.text(),
                        this::stampFailure);
            default -> StepResult.STAY;
        };
    }

    private StepResult remove(String node) {
        String leader = context.leaderOf(task.shard());
        // Prefer the new replica as the next leader, unless its node is down or this step has stalled.
        boolean able = task.adds() != null
                && context.isUp(task.adds())
                && !context.isFading(task.adds())
                && !attempt.hasStalled(context.settings().stallMillis(), context.now());
        String added = able ? task.adds() : null;
        String transferTarget = null;
        if (node.equals(leader)) {
            transferTarget = added != null ? added : context.successorOf(task.shard(), node);
            if (transferTarget == null) {
                recordAnswer(Answer.later("the replica is the leader, and no other replica is ready to take over"));
                return StepResult.STAY;
            }
            if (!recordAnswer(actions.transfer(task.shard(), transferTarget)).isDone()) {
                return StepResult.STAY;
            }
        }
        String successor = transferTarget != null ? transferTarget : added != null ? added : leader;
        int leastVoters = leastVoters(node);
        Answer answer = recordAnswer(actions.removeReplica(task.shard(), node, leastVoters));
        return switch (answer.state()) {
            case DONE ->
                StepResult.done("", edit -> {
                    CatalogShard shard = edit.group(task.shard());
                    if (shard != null && node.equals(shard.preferredLeader())) {
                        edit.put(shard.preferring(successor));
                    }
                    stampMove(edit, task.shard(), context.now());
                });
            case REFUSED -> StepResult.failed(answer.text(), this::stampFailure);
            default -> StepResult.STAY;
        };
    }

    /**
     * Returns how many voters the group must keep when the operation removes a voter. The planner may have worked from
     * an outdated list of replicas, so the group's leader checks this number against the real configuration.
     *
     * <p>There is no limit if an operator requested the operation. There is also no limit for replacing a dead replica,
     * because that must work even if the cluster has fewer nodes than the replication factor.
     *
     * <p>A hand-over may shrink a group to its voters on active nodes. If no such voter is left, two voters must
     * remain, so that the group never depends on a single node that is stopping.
     */
    private int leastVoters(String node) {
        if (!Rule.isRule(operation.by()) || task instanceof Operation.ReplaceDeadReplica) {
            return 0;
        }
        int factor = new Views(context, Map.of()).replicationFactor(task.shard());
        // While new nodes are on probation, a group whose spread is repaired may have fewer voters than usual.
        boolean mayBeSmaller = operation.by().equals(Rule.HAND_OVER.name())
                || (operation.by().equals(Rule.ZONES.name()) && context.isDisposable(node));
        return mayBeSmaller ? stayingVoters(node, factor) : factor;
    }

    private int stayingVoters(String removed, int factor) {
        long staying = context.replicas(task.shard()).stream()
                .filter(replica -> replica.voter()
                        && context.isActive(replica.node())
                        && !replica.node().equals(removed))
                .count();
        return staying == 0 ? 2 : (int) Math.min(staying, factor);
    }

    private static void stampMove(CatalogEdit edit, int group, long now) {
        edit.update(group, shard -> shard.with(shard.stamps().moved(now)));
    }
}
