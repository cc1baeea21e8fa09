package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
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
final class ReplicaSteps implements Steps {

    @Override
    public CatalogOperation.At begin(Operation operation, CatalogEdit edit, long now) {
        return CatalogOperation.At.first(((OfReplicas) operation).adds() == null ? Phase.REMOVE : Phase.ADD, now);
    }

    @Override
    public StepResult step(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        OfReplicas task = (OfReplicas) operation.operation();
        String adds = task.adds();
        String removes = task.removes();
        return switch (operation.at().phase()) {
            case ADD -> adds == null ? StepResult.STAY : add(operation, task, adds, context, attempt);
            case TAKE_BACK -> adds == null ? StepResult.STAY : rollBack(operation, task, adds, context, attempt);
            default -> removes == null ? StepResult.STAY : remove(operation, task, removes, context, attempt);
        };
    }

    @Override
    public StepResult abort(CatalogOperation operation, DriverContext context, StepAttempt attempt, String why) {
        OfReplicas task = (OfReplicas) operation.operation();
        return switch (operation.at().phase()) {
            case ADD -> startRollback(operation, task, context, why);
            case TAKE_BACK ->
                StepResult.failed(
                        operation.at().note() + "; the new replica could not be removed again: " + why,
                        edit -> Steps.stampFailure(edit, task.shard(), context.now()));
            default ->
                StepResult.failed(
                        task.adds() == null
                                ? why
                                : "the new replica is a voter, but the old replica could not be removed: " + why,
                        edit -> Steps.stampFailure(edit, task.shard(), context.now()));
        };
    }

    @Override
    public StepResult giveWay(CatalogOperation operation, DriverContext context, StepAttempt attempt, String why) {
        return operation.at().phase() == Phase.ADD ? withdraw(operation, context, why) : StepResult.STAY;
    }

    /**
     * Returns true once the operation has moved past its first step. Aborting from that point on would leave the shard
     * with a surplus replica or a learner.
     */
    @Override
    public boolean isHalfDone(CatalogOperation operation) {
        return operation.at().number() > 0;
    }

    private static StepResult add(
            CatalogOperation operation, OfReplicas task, String node, DriverContext context, StepAttempt attempt) {
        CatalogNode target = context.catalog().nodes().get(node);
        if (target == null) {
            return startRollback(operation, task, context, "node " + node + " is no longer a member of the cluster");
        }
        // A short pause of the target does not discard the copy. Otherwise a target that is short of processor time
        // would have to start over after each pause, and would never finish.
        if (context.isDeparting(node)) {
            return withdraw(operation, context, "the disposable node " + node + " is stopping or does not answer");
        }
        Answer answer = attempt.recordAnswer(
                task instanceof Operation.AddLearner
                        ? context.actions().addLearner(task.shard(), node)
                        : context.actions().addReplica(task.shard(), node),
                context.now());
        return switch (answer.state()) {
            case DONE -> added(operation, task, context);
            // A disposable node gets replicas right after it has joined, when the shard's leader may not know it yet.
            case REFUSED ->
                context.isDisposable(node) && !attempt.hasStalled(HandOverRule.RETRY_MILLIS, context.now())
                        ? StepResult.STAY
                        : startRollback(operation, task, context, answer.text());
            default -> StepResult.STAY;
        };
    }

    private static StepResult added(CatalogOperation operation, OfReplicas task, DriverContext context) {
        if (task.removes() != null) {
            return StepResult.to(operation.at().then(Phase.REMOVE, context.now()));
        }
        return StepResult.done("", edit -> stampMove(edit, task.shard(), context.now()));
    }

    /** Starts a rollback without recording that the target node has refused a replica. */
    private static StepResult withdraw(CatalogOperation operation, DriverContext context, String why) {
        return StepResult.to(operation.at().then(Phase.TAKE_BACK, context.now()).noting(why));
    }

    private static StepResult startRollback(
            CatalogOperation operation, OfReplicas task, DriverContext context, String why) {
        return StepResult.to(operation.at().then(Phase.TAKE_BACK, context.now()).noting(why), edit -> {
            CatalogNode target = task.adds() == null ? null : edit.node(task.adds());
            if (target != null) {
                edit.put(target.refused(context.now()));
            }
        });
    }

    private static StepResult rollBack(
            CatalogOperation operation, OfReplicas task, String node, DriverContext context, StepAttempt attempt) {
        ReplicaState replica = context.replica(task.shard(), node);
        if (replica != null && replica.voter()) {
            // The rollback came too late: the new replica is already a voter. Completing the operation is now less work
            // than undoing it.
            return added(operation, task, context);
        }
        Answer answer = attempt.recordAnswer(context.actions().removeReplica(task.shard(), node, 0), context.now());
        String why = operation.at().note();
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
                        ? StepResult.undone(why, edit -> Steps.stampFailure(edit, task.shard(), context.now()))
                        : StepResult.STAY;
            }
            case REFUSED ->
                StepResult.failed(
                        why + "; the operation could not be rolled back, because the request to remove the newly"
                                + " added replica was refused: " + answer.text(),
                        edit -> Steps.stampFailure(edit, task.shard(), context.now()));
            default -> StepResult.STAY;
        };
    }

    private static StepResult remove(
            CatalogOperation operation, OfReplicas task, String node, DriverContext context, StepAttempt attempt) {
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
                attempt.recordAnswer(
                        Answer.later("the replica is the leader, and no other replica is ready to take over"),
                        context.now());
                return StepResult.STAY;
            }
            if (!attempt.recordAnswer(context.actions().transfer(task.shard(), transferTarget), context.now())
                    .isDone()) {
                return StepResult.STAY;
            }
        }
        String successor = transferTarget != null ? transferTarget : added != null ? added : leader;
        int leastVoters = leastVoters(operation, task, context);
        Answer answer =
                attempt.recordAnswer(context.actions().removeReplica(task.shard(), node, leastVoters), context.now());
        return switch (answer.state()) {
            case DONE ->
                StepResult.done("", edit -> {
                    CatalogShard shard = edit.group(task.shard());
                    if (shard != null && node.equals(shard.preferredLeader())) {
                        edit.put(shard.preferring(successor));
                    }
                    stampMove(edit, task.shard(), context.now());
                });
            case REFUSED ->
                StepResult.failed(answer.text(), edit -> Steps.stampFailure(edit, task.shard(), context.now()));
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
    private static int leastVoters(CatalogOperation operation, OfReplicas task, DriverContext context) {
        if (!Rule.isRule(operation.by()) || task instanceof Operation.ReplaceDeadReplica) {
            return 0;
        }
        int factor = new Views(context, Map.of()).replicationFactor(task.shard());
        if (!operation.by().equals(Rule.HAND_OVER.name())) {
            return factor;
        }
        long staying = context.replicas(task.shard()).stream()
                .filter(replica -> replica.voter()
                        && context.isActive(replica.node())
                        && !replica.node().equals(task.removes()))
                .count();
        return staying == 0 ? 2 : (int) Math.min(staying, factor);
    }

    private static void stampMove(CatalogEdit edit, int group, long now) {
        edit.update(group, shard -> shard.with(shard.stamps().moved(now)));
    }
}
