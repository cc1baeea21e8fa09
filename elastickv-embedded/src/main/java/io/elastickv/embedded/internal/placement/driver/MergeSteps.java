package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.catalog.Tombstone;
import io.elastickv.embedded.internal.placement.plan.Operation;
import io.elastickv.embedded.internal.placement.plan.RelievedKey;
import java.util.List;

/**
 * The steps of a merge, which moves all slots of the right shard into the left shard.
 *
 * <p>The slots move one chunk at a time, starting at the boundary between the shards. For each chunk, the right shard
 * releases the slots, the left shard absorbs them, and the right shard deletes its copy. Between chunks, both shards
 * are consistent and the merge can be aborted. Once a chunk may have been released, the chunk must be completed,
 * because no shard serves its slots until the left shard has absorbed them.
 *
 * <p>When the right shard has no slots left, the shard is removed from the catalog and its replicas are then deleted.
 */
final class MergeSteps implements Steps {

    @Override
    public CatalogOperation.At begin(Operation operation, CatalogEdit edit, long now) {
        return CatalogOperation.At.first(Phase.MEASURE, now);
    }

    @Override
    public Advance step(CatalogOperation operation, Scene scene, Attempt attempt) {
        Operation.MergeShards merge = (Operation.MergeShards) operation.operation();
        CatalogShard left = scene.catalog().group(merge.shard());
        CatalogShard right = scene.catalog().group(merge.right());
        if (left == null) {
            return Advance.failed("there is no shard " + merge.shard(), edit -> {});
        }
        return switch (operation.at().phase()) {
            case MEASURE -> right == null ? Advance.STAY : measure(operation, left, right, scene, attempt);
            case GIVE -> right == null ? Advance.STAY : give(operation, left, right, scene, attempt);
            case ABSORB -> right == null ? Advance.STAY : absorb(operation, left, right, scene, attempt);
            case DROP -> drop(operation, merge, scene, attempt);
            default -> delete(merge, scene, attempt);
        };
    }

    @Override
    public Advance giveUp(CatalogOperation operation, Scene scene, Attempt attempt, String why) {
        Operation.MergeShards merge = (Operation.MergeShards) operation.operation();
        CatalogShard right = scene.catalog().group(merge.right());
        return switch (operation.at().phase()) {
            case MEASURE -> aborted(operation, merge, scene, why);
            case GIVE -> {
                CatalogShard whole =
                        right == null ? null : Steps.fence(right, operation.at().epoch(), scene);
                yield whole == null ? Advance.STAY : aborted(operation, merge, whole, scene, why);
            }
            // A released chunk must be absorbed, and an absorbed chunk must be deleted. No other operation would finish
            // this work, so the merge cannot be aborted here.
            case ABSORB, DROP -> Advance.STAY;
            default ->
                Advance.done(
                        "all slots are merged, but some replicas of shard " + merge.right()
                                + " have not been deleted yet: " + why,
                        edit -> merged(edit, merge, scene));
        };
    }

    @Override
    public boolean isHalfDone(CatalogOperation operation) {
        Phase phase = operation.at().phase();
        return operation.at().number() > 1 && (phase == Phase.MEASURE || phase == Phase.GIVE);
    }

    private Advance aborted(CatalogOperation operation, Operation.MergeShards merge, Scene scene, String why) {
        return isHalfDone(operation)
                ? Advance.failed(
                        "only some slots are merged, and the remaining slots stay in the right shard: " + why,
                        edit -> stampBoth(edit, merge, scene.now()))
                : Advance.undone(why, edit -> stampBoth(edit, merge, scene.now()));
    }

    private Advance aborted(
            CatalogOperation operation, Operation.MergeShards merge, CatalogShard right, Scene scene, String why) {
        Advance end = aborted(operation, merge, scene, why);
        return new Advance(end.next(), end.outcome(), end.why(), edit -> {
            edit.put(right);
            end.change().accept(edit);
        });
    }

    private static void stampBoth(CatalogEdit edit, Operation.MergeShards merge, long now) {
        Steps.stampFailure(edit, merge.shard(), now);
        Steps.stampFailure(edit, merge.right(), now);
    }

    private Advance measure(
            CatalogOperation operation, CatalogShard left, CatalogShard right, Scene scene, Attempt attempt) {
        Operation.MergeShards merge = (Operation.MergeShards) operation.operation();
        Ownership owned = scene.actions().ownership(right.id());
        if (owned == null) {
            attempt.heard(Answer.noLeader("shard " + right.id() + " does not answer"), scene.now());
            return Advance.STAY;
        }
        Ownership.Given given = owned.given();
        if (given != null && given.epoch() <= right.epoch()) {
            // An aborted merge left this chunk behind. The catalog shows that the chunk was absorbed, so its data can
            // be deleted.
            attempt.heard(scene.actions().drop(right.id(), given.epoch()), scene.now());
            return Advance.STAY;
        }
        if (given != null) {
            // Another driver has released a chunk in the meantime, and the chunk must be absorbed.
            boolean fits = given.to() == left.id()
                    && given.slots().first() == right.slots().first();
            return fits
                    ? Advance.to(operation.at().then(Phase.ABSORB, scene.now()).moving(given.epoch(), given.slots()))
                    : Advance.STAY;
        }
        Actions.Measure measured =
                scene.actions().measure(right.id(), right.slots().first());
        Answer answer = attempt.heard(measured.answer(), scene.now());
        return switch (answer.state()) {
            case DONE -> {
                int last = Math.min(measured.last(), right.slots().last());
                SlotRange piece = new SlotRange(right.slots().first(), last);
                long epoch = Math.max(left.epoch(), right.epoch()) + 1;
                yield Advance.to(operation.at().then(Phase.GIVE, scene.now()).moving(epoch, piece));
            }
            case REFUSED -> aborted(operation, merge, scene, answer.text());
            default -> Advance.STAY;
        };
    }

    private Advance give(
            CatalogOperation operation, CatalogShard left, CatalogShard right, Scene scene, Attempt attempt) {
        CatalogOperation.At at = operation.at();
        Answer answer = attempt.heard(
                scene.actions().give(right.id(), right.epoch(), at.epoch(), piece(at), left.id()), scene.now());
        if (answer.state() == Answer.State.LATER) {
            return Advance.STAY;
        }
        Ownership owned = scene.actions().ownership(right.id());
        if (owned == null) {
            return Advance.STAY;
        }
        if (new Ownership.Given(at.epoch(), piece(at), left.id()).equals(owned.given())) {
            return Advance.to(at.then(Phase.ABSORB, scene.now()).moving(at.epoch(), piece(at)));
        }
        CatalogShard whole = Steps.fenced(right, owned);
        if (whole != null) {
            Operation.MergeShards merge = (Operation.MergeShards) operation.operation();
            return aborted(operation, merge, whole, scene, Steps.whyFenced(operation));
        }
        return answer.state() == Answer.State.REFUSED ? giveUp(operation, scene, attempt, answer.text()) : Advance.STAY;
    }

    private static Advance absorb(
            CatalogOperation operation, CatalogShard left, CatalogShard right, Scene scene, Attempt attempt) {
        CatalogOperation.At at = operation.at();
        SlotRange piece = piece(at);
        boolean isLast = piece.last() == right.slots().last();
        Answer answer = attempt.heard(scene.actions().absorb(left.id(), right.id(), at.epoch(), piece), scene.now());
        if (!answer.isDone() && !hasAbsorbed(left, at.epoch(), piece, scene)) {
            return Advance.STAY;
        }
        return Advance.to(at.then(Phase.DROP, scene.now()).moving(at.epoch(), piece), edit -> {
            CatalogShard taking = left.owning(new SlotRange(left.slots().first(), piece.last()), at.epoch());
            for (RelievedKey key : right.relieved()) {
                taking = piece.contains(key.slot()) ? taking.relieving(key) : taking;
            }
            edit.put(taking);
            if (isLast) {
                edit.removeShard(right.id());
                // The tombstone lists all nodes, because any node may still have a replica. For example, a replica may
                // have been removed from the group without being notified. After the shard is deleted, no leader is
                // left to notify that replica.
                edit.put(new Tombstone(
                        right.id(), List.copyOf(scene.catalog().nodes().keySet())));
            } else {
                edit.put(right.owning(
                        new SlotRange(piece.last() + 1, right.slots().last()), at.epoch()));
            }
        });
    }

    /**
     * Returns whether the left shard has absorbed the chunk even though no answer confirmed it. Repeating the request
     * may be impossible, because the request goes to the right shard, and nothing is routed to the right shard after
     * its last chunk has moved.
     */
    private static boolean hasAbsorbed(CatalogShard left, long epoch, SlotRange piece, Scene scene) {
        Ownership owned = scene.actions().ownership(left.id());
        return owned != null
                && owned.epoch() >= epoch
                && owned.slots().stream()
                        .anyMatch(range -> range.contains(piece.first()) && range.contains(piece.last()));
    }

    private static Advance drop(CatalogOperation operation, Operation.MergeShards merge, Scene scene, Attempt attempt) {
        CatalogOperation.At at = operation.at();
        boolean empty = scene.catalog().group(merge.right()) == null;
        if (!empty
                && !attempt.heard(scene.actions().drop(merge.right(), at.epoch()), scene.now())
                        .isDone()) {
            return Advance.STAY;
        }
        // The last chunk does not have to be deleted separately, because the whole shard is deleted next.
        return Advance.to(at.then(empty ? Phase.DELETE : Phase.MEASURE, scene.now()));
    }

    private static Advance delete(Operation.MergeShards merge, Scene scene, Attempt attempt) {
        Tombstone tombstone = scene.catalog().tombstones().get(merge.right());
        List<String> all = tombstone == null ? List.of() : tombstone.nodes();
        List<String> up = all.stream().filter(scene::isUp).toList();
        if (!up.isEmpty()
                && !attempt.heard(scene.actions().removeShard(merge.right(), up), scene.now())
                        .isDone()) {
            return Advance.STAY;
        }
        // Nodes that are down stay in the tombstone and delete their replicas when they return.
        List<String> left = all.stream().filter(node -> !up.contains(node)).toList();
        return Advance.done("", edit -> {
            edit.put(new Tombstone(merge.right(), left));
            merged(edit, merge, scene);
        });
    }

    private static void merged(CatalogEdit edit, Operation.MergeShards merge, Scene scene) {
        CatalogShard left = edit.group(merge.shard());
        if (left != null) {
            edit.put(left.with(left.stamps().merged(scene.now())));
        }
    }

    private static SlotRange piece(CatalogOperation.At at) {
        SlotRange piece = at.piece();
        if (piece == null) {
            throw new IllegalStateException("the merge step has no slot range: " + at);
        }
        return piece;
    }
}
