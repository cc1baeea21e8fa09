package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.plan.Operation;
import io.elastickv.embedded.internal.placement.plan.Operation.OfReplicas;
import io.elastickv.embedded.internal.placement.plan.ReplicaState;

/**
 * The steps that add, remove, move and replace replicas. A new replica is always added before the old replica is
 * removed, and a leader transfers its leadership before it is removed. An operation can be rolled back until the new
 * replica becomes a voter. After that, the operation can only continue.
 */
final class ReplicaSteps implements Steps {

    @Override
    public CatalogOperation.At begin(Operation operation, CatalogEdit edit, long now) {
        return CatalogOperation.At.first(((OfReplicas) operation).adds() == null ? Phase.REMOVE : Phase.ADD, now);
    }

    @Override
    public Advance step(CatalogOperation operation, Scene scene, Attempt attempt) {
        OfReplicas task = (OfReplicas) operation.operation();
        String adds = task.adds();
        String removes = task.removes();
        return switch (operation.at().phase()) {
            case ADD -> adds == null ? Advance.STAY : add(operation, task, adds, scene, attempt);
            case TAKE_BACK -> adds == null ? Advance.STAY : rollBack(operation, task, adds, scene, attempt);
            default -> removes == null ? Advance.STAY : remove(task, removes, scene, attempt);
        };
    }

    @Override
    public Advance giveUp(CatalogOperation operation, Scene scene, Attempt attempt, String why) {
        OfReplicas task = (OfReplicas) operation.operation();
        return switch (operation.at().phase()) {
            case ADD -> startRollback(operation, task, scene, why);
            case TAKE_BACK ->
                Advance.failed(
                        operation.at().note() + "; the new replica could not be removed again: " + why,
                        edit -> Steps.stampFailure(edit, task.shard(), scene.now()));
            default ->
                Advance.failed(
                        task.adds() == null
                                ? why
                                : "the new replica is a voter, but the old replica could not be removed: " + why,
                        edit -> Steps.stampFailure(edit, task.shard(), scene.now()));
        };
    }

    /** Returns true after the first step, because aborting then would leave a surplus replica or a learner behind. */
    @Override
    public boolean isHalfDone(CatalogOperation operation) {
        return operation.at().number() > 0;
    }

    private static Advance add(CatalogOperation operation, OfReplicas task, String node, Scene scene, Attempt attempt) {
        CatalogNode target = scene.catalog().nodes().get(node);
        if (target == null) {
            return startRollback(operation, task, scene, "node " + node + " is no longer a member of the cluster");
        }
        Answer answer = attempt.heard(scene.actions().addReplica(task.shard(), node), scene.now());
        return switch (answer.state()) {
            case DONE -> added(operation, task, scene);
            case REFUSED -> startRollback(operation, task, scene, answer.text());
            default -> Advance.STAY;
        };
    }

    private static Advance added(CatalogOperation operation, OfReplicas task, Scene scene) {
        if (task.removes() != null) {
            return Advance.to(operation.at().then(Phase.REMOVE, scene.now()));
        }
        return Advance.done("", edit -> stampMove(edit, task.shard(), scene.now()));
    }

    private static Advance startRollback(CatalogOperation operation, OfReplicas task, Scene scene, String why) {
        return Advance.to(operation.at().then(Phase.TAKE_BACK, scene.now()).noting(why), edit -> {
            CatalogNode target = task.adds() == null ? null : edit.node(task.adds());
            if (target != null) {
                edit.put(target.refused(scene.now()));
            }
        });
    }

    private static Advance rollBack(
            CatalogOperation operation, OfReplicas task, String node, Scene scene, Attempt attempt) {
        ReplicaState replica = scene.replica(task.shard(), node);
        if (replica != null && replica.voter()) {
            // The replica became a voter despite the rollback, so completing the operation is less work than undoing
            // it.
            return added(operation, task, scene);
        }
        Answer answer = attempt.heard(scene.actions().removeReplica(task.shard(), node), scene.now());
        String why = operation.at().note();
        return switch (answer.state()) {
            case DONE -> {
                // A request to add the replica may still be in flight. The rollback is complete only when the replica
                // has stayed absent for the settle time.
                yield attempt.hasSettled(scene)
                                && scene.now() - scene.tenure().seenSince(operation)
                                        >= scene.settings().settleMillis()
                        ? Advance.undone(why, edit -> Steps.stampFailure(edit, task.shard(), scene.now()))
                        : Advance.STAY;
            }
            case REFUSED ->
                Advance.failed(
                        why + "; the removal of the new replica was refused: " + answer.text(),
                        edit -> Steps.stampFailure(edit, task.shard(), scene.now()));
            default -> Advance.STAY;
        };
    }

    private static Advance remove(OfReplicas task, String node, Scene scene, Attempt attempt) {
        String leader = scene.leaderOf(task.shard());
        // Prefer the new replica as the next leader, unless its node is down or this step has stalled.
        boolean able = task.adds() != null
                && scene.isUp(task.adds())
                && !attempt.hasStalled(scene.settings().stallMillis(), scene.now());
        String added = able ? task.adds() : null;
        String transferTarget = null;
        if (node.equals(leader)) {
            transferTarget = added != null ? added : scene.heir(task.shard(), node);
            if (transferTarget == null) {
                attempt.heard(
                        Answer.later("the replica is the leader, and no other replica is ready to take over"),
                        scene.now());
                return Advance.STAY;
            }
            if (!attempt.heard(scene.actions().transfer(task.shard(), transferTarget), scene.now())
                    .isDone()) {
                return Advance.STAY;
            }
        }
        String successor = transferTarget != null ? transferTarget : added != null ? added : leader;
        Answer answer = attempt.heard(scene.actions().removeReplica(task.shard(), node), scene.now());
        return switch (answer.state()) {
            case DONE ->
                Advance.done("", edit -> {
                    CatalogShard shard = edit.group(task.shard());
                    if (shard != null && node.equals(shard.preferredLeader())) {
                        edit.put(shard.preferring(successor));
                    }
                    stampMove(edit, task.shard(), scene.now());
                });
            case REFUSED -> Advance.failed(answer.text(), edit -> Steps.stampFailure(edit, task.shard(), scene.now()));
            default -> Advance.STAY;
        };
    }

    private static void stampMove(CatalogEdit edit, int group, long now) {
        CatalogShard shard = edit.group(group);
        if (shard != null) {
            edit.put(shard.with(shard.stamps().moved(now)));
        }
    }
}
