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
 * Adds, removes, moves and replaces replicas: always adds before it removes, and hands the leadership over before it
 * removes a leader. Until the new replica votes it can be taken back; from then on it goes forward.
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
            case TAKE_BACK -> adds == null ? Advance.STAY : takeBack(operation, task, adds, scene, attempt);
            default -> removes == null ? Advance.STAY : remove(task, removes, scene, attempt);
        };
    }

    @Override
    public Advance giveUp(CatalogOperation operation, Scene scene, Attempt attempt, String why) {
        OfReplicas task = (OfReplicas) operation.operation();
        return switch (operation.at().phase()) {
            case ADD -> takingBack(operation, task, scene, why);
            case TAKE_BACK ->
                Advance.failed(
                        operation.at().note() + "; what it had begun could not be taken back: " + why,
                        edit -> Steps.stampFailure(edit, task.shard(), scene.now()));
            default ->
                Advance.failed(
                        task.adds() == null ? why : "the new replica votes, the old one is still there: " + why,
                        edit -> Steps.stampFailure(edit, task.shard(), scene.now()));
        };
    }

    /** A replica too many, or one that does not vote, would be left. */
    @Override
    public boolean isHalfDone(CatalogOperation operation) {
        return operation.at().number() > 0;
    }

    private static Advance add(CatalogOperation operation, OfReplicas task, String node, Scene scene, Attempt attempt) {
        CatalogNode target = scene.catalog().nodes().get(node);
        if (target == null) {
            return takingBack(operation, task, scene, "node " + node + " is no member any more");
        }
        Answer answer = attempt.heard(scene.actions().addReplica(task.shard(), node), scene.now());
        return switch (answer.state()) {
            case DONE -> added(operation, task, scene);
            case REFUSED -> takingBack(operation, task, scene, answer.text());
            default -> Advance.STAY;
        };
    }

    private static Advance added(CatalogOperation operation, OfReplicas task, Scene scene) {
        if (task.removes() != null) {
            return Advance.to(operation.at().then(Phase.REMOVE, scene.now()));
        }
        return Advance.done("", edit -> stampMove(edit, task.shard(), scene.now()));
    }

    private static Advance takingBack(CatalogOperation operation, OfReplicas task, Scene scene, String why) {
        return Advance.to(operation.at().then(Phase.TAKE_BACK, scene.now()).noting(why), edit -> {
            CatalogNode target = task.adds() == null ? null : edit.node(task.adds());
            if (target != null) {
                edit.put(target.refused(scene.now()));
            }
        });
    }

    private static Advance takeBack(
            CatalogOperation operation, OfReplicas task, String node, Scene scene, Attempt attempt) {
        ReplicaState replica = scene.replica(task.shard(), node);
        if (replica != null && replica.voter()) {
            // It came to vote after all. Forward is the shorter way.
            return added(operation, task, scene);
        }
        Answer answer = attempt.heard(scene.actions().removeReplica(task.shard(), node), scene.now());
        String why = operation.at().note();
        return switch (answer.state()) {
            case DONE -> {
                // An attempt to add it may still be on its way: only what stays away for a while is gone.
                yield attempt.hasSettled(scene)
                                && scene.now() - scene.tenure().seenSince(operation)
                                        >= scene.settings().settleMillis()
                        ? Advance.undone(why, edit -> Steps.stampFailure(edit, task.shard(), scene.now()))
                        : Advance.STAY;
            }
            case REFUSED ->
                Advance.failed(
                        why + "; it cannot be taken back: " + answer.text(),
                        edit -> Steps.stampFailure(edit, task.shard(), scene.now()));
            default -> Advance.STAY;
        };
    }

    private static Advance remove(OfReplicas task, String node, Scene scene, Attempt attempt) {
        String leader = scene.leaderOf(task.shard());
        // The new replica is to lead, unless it turns out that it does not.
        boolean able = task.adds() != null
                && scene.isUp(task.adds())
                && !attempt.hasStalled(scene.settings().stallMillis(), scene.now());
        String added = able ? task.adds() : null;
        String heir = null;
        if (node.equals(leader)) {
            heir = added != null ? added : scene.heir(task.shard(), node);
            if (heir == null) {
                attempt.heard(Answer.later("it leads, and no other replica could"), scene.now());
                return Advance.STAY;
            }
            if (!attempt.heard(scene.actions().transfer(task.shard(), heir), scene.now())
                    .isDone()) {
                return Advance.STAY;
            }
        }
        String successor = heir != null ? heir : added != null ? added : leader;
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
