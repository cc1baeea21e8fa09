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
 * Moves the slots of the right shard into the left one, a piece at a time from the boundary on: the right one gives the
 * piece away, the left one takes it in, the right one deletes it. Between pieces both shards are whole and it may stop.
 * From the moment a piece may have been given it only goes forward: the piece is served by nobody until it is taken in.
 * A right shard that owns nothing leaves the catalog, and then its replicas are deleted.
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
            case MEASURE -> givenUp(operation, merge, scene, why);
            case GIVE -> {
                CatalogShard whole =
                        right == null ? null : Steps.fence(right, operation.at().epoch(), scene);
                yield whole == null ? Advance.STAY : givenUp(operation, merge, whole, scene, why);
            }
            // What was given has to be taken in, and what was taken in has to be deleted: nobody else would.
            case ABSORB, DROP -> Advance.STAY;
            default ->
                Advance.done(
                        "its slots are merged, but not all replicas of shard " + merge.right() + " are deleted yet: "
                                + why,
                        edit -> merged(edit, merge, scene));
        };
    }

    @Override
    public boolean isHalfDone(CatalogOperation operation) {
        Phase phase = operation.at().phase();
        return operation.at().number() > 1 && (phase == Phase.MEASURE || phase == Phase.GIVE);
    }

    private Advance givenUp(CatalogOperation operation, Operation.MergeShards merge, Scene scene, String why) {
        return isHalfDone(operation)
                ? Advance.failed(
                        "some slots are merged, the others stay: " + why, edit -> stampBoth(edit, merge, scene.now()))
                : Advance.undone(why, edit -> stampBoth(edit, merge, scene.now()));
    }

    private Advance givenUp(
            CatalogOperation operation, Operation.MergeShards merge, CatalogShard right, Scene scene, String why) {
        Advance end = givenUp(operation, merge, scene, why);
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
            // What a merge that was given up has left: by the catalog its slots were taken in.
            attempt.heard(scene.actions().drop(right.id(), given.epoch()), scene.now());
            return Advance.STAY;
        }
        if (given != null) {
            // By a driver that has taken over: it has to be taken in.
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
            case REFUSED -> givenUp(operation, merge, scene, answer.text());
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
            return givenUp(operation, merge, whole, scene, Steps.whyFenced(operation));
        }
        return answer.state() == Answer.State.REFUSED ? giveUp(operation, scene, attempt, answer.text()) : Advance.STAY;
    }

    private static Advance absorb(
            CatalogOperation operation, CatalogShard left, CatalogShard right, Scene scene, Attempt attempt) {
        CatalogOperation.At at = operation.at();
        SlotRange piece = piece(at);
        boolean isLast = piece.last() == right.slots().last();
        Answer answer = attempt.heard(scene.actions().absorb(left.id(), right.id(), at.epoch(), piece), scene.now());
        if (!answer.isDone() && !hasTakenIn(left, at.epoch(), piece, scene)) {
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
                // Any node may have a replica of it left, such as one that was removed from it and has not heard of
                // that:
                // once the shard is deleted there is nobody to tell it.
                edit.put(new Tombstone(
                        right.id(), List.copyOf(scene.catalog().nodes().keySet())));
            } else {
                edit.put(right.owning(
                        new SlotRange(piece.last() + 1, right.slots().last()), at.epoch()));
            }
        });
    }

    /**
     * Whether it was taken in although nobody said so. The right shard, which would be asked again, may be beyond reach
     * then: if the piece was its last one, nothing is routed to it any more.
     */
    private static boolean hasTakenIn(CatalogShard left, long epoch, SlotRange piece, Scene scene) {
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
        // Nothing has to be dropped from what is deleted as a whole.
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
        // Those that are away do it when they are back.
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
            throw new IllegalStateException("a piece is given without slots: " + at);
        }
        return piece;
    }
}
