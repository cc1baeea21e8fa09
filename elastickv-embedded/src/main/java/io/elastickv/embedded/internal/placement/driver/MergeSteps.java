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
 * The steps of a merge of two shards with adjacent slot ranges. All slots move from the source shard, which has the
 * higher slots and is called {@code right} in the code, to the target shard, which is called {@code left}.
 *
 * <p>The slots move one chunk at a time, starting at the boundary between the shards. For each chunk, the source shard
 * first releases the slots, which means that it stops serving them. The target shard then takes over the slots and
 * their data. Finally, the source shard deletes its copy of the data.
 *
 * <p>Between chunks, both shards are consistent and the merge can be aborted. A chunk that the source shard has
 * released, or may have released, must finish moving, because no shard serves released slots until the target shard has
 * taken them over.
 *
 * <p>When the source shard has no slots left, it is removed from the catalog, and its replicas are then deleted.
 */
final class MergeSteps implements Steps {

    @Override
    public CatalogOperation.At begin(Operation operation, CatalogEdit edit, long now) {
        return CatalogOperation.At.first(Phase.MEASURE, now);
    }

    @Override
    public StepResult step(CatalogOperation operation, DriverContext context, Attempt attempt) {
        Operation.MergeShards merge = (Operation.MergeShards) operation.operation();
        CatalogShard left = context.catalog().group(merge.shard());
        CatalogShard right = context.catalog().group(merge.right());
        if (left == null) {
            return StepResult.failed("there is no shard " + merge.shard(), edit -> {});
        }
        return switch (operation.at().phase()) {
            case MEASURE -> right == null ? StepResult.STAY : measure(operation, left, right, context, attempt);
            case GIVE -> right == null ? StepResult.STAY : give(operation, left, right, context, attempt);
            case ABSORB -> right == null ? StepResult.STAY : absorb(operation, left, right, context, attempt);
            case DROP -> drop(operation, merge, context, attempt);
            default -> delete(merge, context, attempt);
        };
    }

    @Override
    public StepResult abort(CatalogOperation operation, DriverContext context, Attempt attempt, String why) {
        Operation.MergeShards merge = (Operation.MergeShards) operation.operation();
        CatalogShard right = context.catalog().group(merge.right());
        return switch (operation.at().phase()) {
            case MEASURE -> aborted(operation, merge, context, why);
            case GIVE -> {
                CatalogShard whole =
                        right == null ? null : Steps.fence(right, operation.at().epoch(), context);
                yield whole == null ? StepResult.STAY : aborted(operation, merge, whole, context, why);
            }
            // The merge cannot be aborted in these phases, because the source shard has already released some slots.
            // The target shard must take over those slots, and the source shard must then delete its copy of their
            // data. No other operation would finish this work.
            case ABSORB, DROP -> StepResult.STAY;
            default ->
                StepResult.done(
                        "all slots are merged, but some replicas of shard " + merge.right()
                                + " have not been deleted yet: " + why,
                        edit -> merged(edit, merge, context));
        };
    }

    @Override
    public boolean isHalfDone(CatalogOperation operation) {
        Phase phase = operation.at().phase();
        return operation.at().number() > 1 && (phase == Phase.MEASURE || phase == Phase.GIVE);
    }

    private StepResult aborted(
            CatalogOperation operation, Operation.MergeShards merge, DriverContext context, String why) {
        return isHalfDone(operation)
                ? StepResult.failed(
                        "only some slots are merged, and the remaining slots stay in the right shard: " + why,
                        edit -> stampBoth(edit, merge, context.now()))
                : StepResult.undone(why, edit -> stampBoth(edit, merge, context.now()));
    }

    private StepResult aborted(
            CatalogOperation operation,
            Operation.MergeShards merge,
            CatalogShard right,
            DriverContext context,
            String why) {
        StepResult end = aborted(operation, merge, context, why);
        return new StepResult(end.next(), end.outcome(), end.why(), edit -> {
            edit.put(right);
            end.change().accept(edit);
        });
    }

    private static void stampBoth(CatalogEdit edit, Operation.MergeShards merge, long now) {
        Steps.stampFailure(edit, merge.shard(), now);
        Steps.stampFailure(edit, merge.right(), now);
    }

    private StepResult measure(
            CatalogOperation operation, CatalogShard left, CatalogShard right, DriverContext context, Attempt attempt) {
        Operation.MergeShards merge = (Operation.MergeShards) operation.operation();
        Ownership owned = context.actions().ownership(right.id());
        if (owned == null) {
            attempt.recordAnswer(Answer.noLeader("shard " + right.id() + " does not answer"), context.now());
            return StepResult.STAY;
        }
        Ownership.Given given = owned.given();
        if (given != null && given.epoch() <= right.epoch()) {
            // The source shard of this merge still holds the data of slots that it released in an earlier, aborted
            // merge. The catalog shows that another shard has taken over those slots, so the data can be deleted.
            attempt.recordAnswer(context.actions().drop(right.id(), given.epoch()), context.now());
            return StepResult.STAY;
        }
        if (given != null) {
            // Another placement driver has already made the source shard of the merge release some slots. No shard
            // serves released slots, so the target shard must take them over next.
            boolean fits = given.to() == left.id()
                    && given.slots().first() == right.slots().first();
            return fits
                    ? StepResult.to(
                            operation.at().then(Phase.ABSORB, context.now()).moving(given.epoch(), given.slots()))
                    : StepResult.STAY;
        }
        Actions.Measure measured =
                context.actions().measure(right.id(), right.slots().first());
        Answer answer = attempt.recordAnswer(measured.answer(), context.now());
        return switch (answer.state()) {
            case DONE -> {
                int last = Math.min(measured.last(), right.slots().last());
                SlotRange piece = new SlotRange(right.slots().first(), last);
                long epoch = Math.max(left.epoch(), right.epoch()) + 1;
                yield StepResult.to(
                        operation.at().then(Phase.GIVE, context.now()).moving(epoch, piece));
            }
            case REFUSED -> aborted(operation, merge, context, answer.text());
            default -> StepResult.STAY;
        };
    }

    private StepResult give(
            CatalogOperation operation, CatalogShard left, CatalogShard right, DriverContext context, Attempt attempt) {
        CatalogOperation.At at = operation.at();
        Answer answer = attempt.recordAnswer(
                context.actions().give(right.id(), right.epoch(), at.epoch(), piece(at), left.id()), context.now());
        if (answer.state() == Answer.State.LATER) {
            return StepResult.STAY;
        }
        Ownership owned = context.actions().ownership(right.id());
        if (owned == null) {
            return StepResult.STAY;
        }
        if (new Ownership.Given(at.epoch(), piece(at), left.id()).equals(owned.given())) {
            return StepResult.to(at.then(Phase.ABSORB, context.now()).moving(at.epoch(), piece(at)));
        }
        CatalogShard whole = Steps.fenced(right, owned);
        if (whole != null) {
            Operation.MergeShards merge = (Operation.MergeShards) operation.operation();
            return aborted(operation, merge, whole, context, Steps.whyFenced(operation));
        }
        return answer.state() == Answer.State.REFUSED
                ? abort(operation, context, attempt, answer.text())
                : StepResult.STAY;
    }

    private static StepResult absorb(
            CatalogOperation operation, CatalogShard left, CatalogShard right, DriverContext context, Attempt attempt) {
        CatalogOperation.At at = operation.at();
        SlotRange piece = piece(at);
        boolean isLast = piece.last() == right.slots().last();
        Answer answer =
                attempt.recordAnswer(context.actions().absorb(left.id(), right.id(), at.epoch(), piece), context.now());
        if (!answer.isDone() && !hasAbsorbed(left, at.epoch(), piece, context)) {
            return StepResult.STAY;
        }
        return StepResult.to(at.then(Phase.DROP, context.now()).moving(at.epoch(), piece), edit -> {
            CatalogShard taking = left.owning(new SlotRange(left.slots().first(), piece.last()), at.epoch());
            for (RelievedKey key : right.relieved()) {
                taking = piece.contains(key.slot()) ? taking.relieving(key) : taking;
            }
            edit.put(taking);
            if (isLast) {
                edit.removeShard(right.id());
                // The tombstone is the catalog's list of the nodes that must still delete their replica of the emptied
                // shard. It starts with all nodes, not only the shard's members, because a node may never have learned
                // that its replica was removed from the Raft group. Once the shard is deleted, no leader is left to
                // tell that node.
                edit.put(new Tombstone(
                        right.id(), List.copyOf(context.catalog().nodes().keySet())));
            } else {
                edit.put(right.owning(
                        new SlotRange(piece.last() + 1, right.slots().last()), at.epoch()));
            }
        });
    }

    /**
     * Returns whether the target shard of the merge, {@code left}, already owns the slots in {@code piece}.
     *
     * <p>This check detects that the slots have moved although the response to the move request was lost. A retry
     * cannot always find that out. The request is addressed to the shard that gives up the slots, and once that shard
     * has no slots left, no request is routed to it.
     */
    private static boolean hasAbsorbed(CatalogShard left, long epoch, SlotRange piece, DriverContext context) {
        Ownership owned = context.actions().ownership(left.id());
        return owned != null
                && owned.epoch() >= epoch
                && owned.slots().stream()
                        .anyMatch(range -> range.contains(piece.first()) && range.contains(piece.last()));
    }

    private static StepResult drop(
            CatalogOperation operation, Operation.MergeShards merge, DriverContext context, Attempt attempt) {
        CatalogOperation.At at = operation.at();
        boolean empty = context.catalog().group(merge.right()) == null;
        if (!empty
                && !attempt.recordAnswer(context.actions().drop(merge.right(), at.epoch()), context.now())
                        .isDone()) {
            return StepResult.STAY;
        }
        // If the source shard has no slots left, the whole shard is deleted next, so the data of the slots that moved
        // last needs no deletion of its own.
        return StepResult.to(at.then(empty ? Phase.DELETE : Phase.MEASURE, context.now()));
    }

    private static StepResult delete(Operation.MergeShards merge, DriverContext context, Attempt attempt) {
        Tombstone tombstone = context.catalog().tombstones().get(merge.right());
        List<String> all = tombstone == null ? List.of() : tombstone.nodes();
        List<String> up = all.stream().filter(context::isUp).toList();
        if (!up.isEmpty()
                && !attempt.recordAnswer(context.actions().removeShard(merge.right(), up), context.now())
                        .isDone()) {
            return StepResult.STAY;
        }
        // The tombstone is the catalog's list of the nodes that must still delete their replica of the emptied shard.
        // Keep the nodes that are down in that list, so that their replicas are deleted when the nodes return.
        List<String> left = all.stream().filter(node -> !up.contains(node)).toList();
        return StepResult.done("", edit -> {
            edit.put(new Tombstone(merge.right(), left));
            merged(edit, merge, context);
        });
    }

    private static void merged(CatalogEdit edit, Operation.MergeShards merge, DriverContext context) {
        CatalogShard left = edit.group(merge.shard());
        if (left != null) {
            edit.put(left.with(left.stamps().merged(context.now())));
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
