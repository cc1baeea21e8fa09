package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.catalog.Tombstone;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import java.util.List;

/**
 * The steps that merge two shards with adjacent slot ranges. All slots move from the source shard to the target shard.
 * The source shard is the shard with the higher slots. The code calls the source {@code right} and the target
 * {@code left}.
 *
 * <p>A merge moves the slots one chunk (a range of slots) at a time, starting at the boundary between the two shards.
 * Each chunk takes three steps. First, the source shard stops serving the chunk. Second, the target shard takes over
 * the chunk and its data. Third, the source shard deletes its copy of the data.
 *
 * <p>A merge can be aborted only between two chunks of slots, when both shards are consistent. In the middle of a
 * chunk's move, neither shard serves the chunk, so an abort would leave those slots unavailable. The move must
 * therefore finish if the source shard may already have stopped serving the chunk.
 *
 * <p>When a merge has moved all slots out of the source shard, the empty shard is removed from the cluster's metadata.
 * Its replicas are deleted afterwards.
 */
final class MergeSteps extends Steps {
    private final Operation.MergeShards merge;

    MergeSteps(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        super(operation, context, attempt);
        this.merge = (Operation.MergeShards) operation.operation();
    }

    @Override
    StepResult step() {
        CatalogShard left = context.catalog().group(merge.shard());
        CatalogShard right = context.catalog().group(merge.right());
        if (left == null) {
            return StepResult.failed("there is no shard " + merge.shard(), edit -> {});
        }
        return switch (at.phase()) {
            case MEASURE -> right == null ? StepResult.STAY : measure(left, right);
            case GIVE -> right == null ? StepResult.STAY : give(left, right);
            case ABSORB -> right == null ? StepResult.STAY : absorb(left, right);
            case DROP -> drop();
            default -> delete();
        };
    }

    @Override
    StepResult abort(String why) {
        CatalogShard right = context.catalog().group(merge.right());
        return switch (at.phase()) {
            case MEASURE -> aborted(why);
            case GIVE -> {
                CatalogShard whole = right == null ? null : fence(right);
                yield whole == null ? StepResult.STAY : aborted(whole, why);
            }
            // The merge cannot be aborted in these phases, because the source shard has already stopped serving some
            // slots. Two things must still happen: the target shard must take over those slots, and the source shard
            // must delete its copy of their data. No other operation would do this work.
            case ABSORB, DROP -> StepResult.STAY;
            default ->
                StepResult.done(
                        "all slots are merged, but some replicas of shard " + merge.right()
                                + " have not been deleted yet: " + why,
                        this::merged);
        };
    }

    @Override
    StepResult giveWay(String why) {
        boolean inTheWay = at.phase() == Phase.MEASURE && context.awaitsHandOver(operation.operation());
        return inTheWay ? abort(why) : StepResult.STAY;
    }

    @Override
    boolean isHalfDone() {
        Phase phase = at.phase();
        return at.number() > 1 && (phase == Phase.MEASURE || phase == Phase.GIVE);
    }

    private StepResult aborted(String why) {
        return isHalfDone()
                ? StepResult.failed(
                        "only some slots are merged, and the remaining slots stay in the right shard: " + why,
                        this::stampFailure)
                : StepResult.undone(why, this::stampFailure);
    }

    private StepResult aborted(CatalogShard right, String why) {
        StepResult end = aborted(why);
        return new StepResult(end.next(), end.outcome(), end.why(), edit -> {
            edit.put(right);
            end.change().accept(edit);
        });
    }

    private StepResult measure(CatalogShard left, CatalogShard right) {
        Ownership owned = actions.ownership(right.id());
        if (owned == null) {
            recordAnswer(Answer.noLeader("shard " + right.id() + " does not answer"));
            return StepResult.STAY;
        }
        Ownership.Given given = owned.given();
        if (given != null && given.epoch() <= right.epoch()) {
            // The source shard still stores the data of slots that it handed over in an earlier merge. That merge moved
            // those slots successfully, but was aborted before it deleted the old copy. The cluster's metadata already
            // lists another shard as their owner, so delete the copy now.
            recordAnswer(actions.drop(right.id(), given.epoch()));
            return StepResult.STAY;
        }
        if (given != null) {
            // A previous placement driver has already made the merge's source shard stop serving some slots. No shard
            // serves those slots at the moment, so the next step must make the target shard take them over.
            boolean fits = given.to() == left.id()
                    && given.slots().first() == right.slots().first();
            return fits
                    ? StepResult.to(at.then(Phase.ABSORB, context.now()).moving(given.epoch(), given.slots()))
                    : StepResult.STAY;
        }
        Actions.Measure measured = actions.measure(right.id(), right.slots().first());
        Answer answer = recordAnswer(measured.answer());
        return switch (answer.state()) {
            case DONE -> {
                int last = Math.min(measured.last(), right.slots().last());
                SlotRange piece = new SlotRange(right.slots().first(), last);
                long epoch = Math.max(left.epoch(), right.epoch()) + 1;
                yield StepResult.to(at.then(Phase.GIVE, context.now()).moving(epoch, piece));
            }
            case REFUSED -> aborted(answer.text());
            default -> StepResult.STAY;
        };
    }

    private StepResult give(CatalogShard left, CatalogShard right) {
        Answer answer = recordAnswer(actions.give(right.id(), right.epoch(), at.epoch(), piece(), left.id()));
        if (answer.state() == Answer.State.LATER) {
            return StepResult.STAY;
        }
        Ownership owned = actions.ownership(right.id());
        if (owned == null) {
            return StepResult.STAY;
        }
        if (new Ownership.Given(at.epoch(), piece(), left.id()).equals(owned.given())) {
            return StepResult.to(at.then(Phase.ABSORB, context.now()).moving(at.epoch(), piece()));
        }
        CatalogShard whole = fenced(right, owned);
        if (whole != null) {
            return aborted(whole, whyFenced());
        }
        return answer.state() == Answer.State.REFUSED ? abort(answer.text()) : StepResult.STAY;
    }

    private StepResult absorb(CatalogShard left, CatalogShard right) {
        SlotRange piece = piece();
        boolean isLast = piece.last() == right.slots().last();
        Answer answer = recordAnswer(actions.absorb(left.id(), right.id(), at.epoch(), piece));
        if (!answer.isDone() && !hasAbsorbed(left, at.epoch(), piece)) {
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
                // The tombstone lists the nodes that must still delete their replica of the emptied shard. Put all
                // nodes on the list, not only the current members of the shard's Raft group. A former member may have
                // missed its removal from the group and still hold a replica. After the shard is deleted, no leader is
                // left to tell that node.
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
     * <p>If the response to {@link Actions#absorb} was lost, a merge uses this method to find out whether the slots
     * have moved. Repeating the request does not always work, because the request goes to the shard that gives up the
     * slots. Once that shard's last slots have moved, the shard may no longer be reachable.
     */
    private boolean hasAbsorbed(CatalogShard left, long epoch, SlotRange piece) {
        Ownership owned = actions.ownership(left.id());
        return owned != null
                && owned.epoch() >= epoch
                && owned.slots().stream()
                        .anyMatch(range -> range.contains(piece.first()) && range.contains(piece.last()));
    }

    private StepResult drop() {
        boolean empty = context.catalog().group(merge.right()) == null;
        if (!empty && !recordAnswer(actions.drop(merge.right(), at.epoch())).isDone()) {
            return StepResult.STAY;
        }
        // If the merge has emptied the source shard, skip deleting the data of the last slots that moved. The next step
        // deletes the whole shard anyway.
        return StepResult.to(at.then(empty ? Phase.DELETE : Phase.MEASURE, context.now()));
    }

    private StepResult delete() {
        Tombstone tombstone = context.catalog().tombstones().get(merge.right());
        List<String> all = tombstone == null ? List.of() : tombstone.nodes();
        List<String> up = all.stream().filter(context::isUp).toList();
        if (!up.isEmpty()
                && !recordAnswer(actions.removeShard(merge.right(), up)).isDone()) {
            return StepResult.STAY;
        }
        // The tombstone lists the nodes that must still delete their replica of the shard that the merge has emptied.
        // Nodes that are down stay on the list, so that their replicas are deleted when the nodes return.
        List<String> left = all.stream().filter(node -> !up.contains(node)).toList();
        return StepResult.done("", edit -> {
            edit.put(new Tombstone(merge.right(), left));
            merged(edit);
        });
    }

    private void merged(CatalogEdit edit) {
        edit.update(merge.shard(), left -> left.with(left.stamps().merged(context.now())));
    }
}
