package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.List;

/**
 * The steps that move a contiguous range of slots into a shard of its own.
 *
 * <p>A single split cuts a shard at one slot, and moves everything from that slot onwards to a new shard. Isolating a
 * range of slots therefore takes up to two splits. The first split cuts just after the range, and the second split cuts
 * at the start of the range.
 *
 * <p>Before each split, the placement driver stores the new shard's id and epoch (the version number of its set of
 * slots) in the cluster's metadata. If a driver on another node takes over, the new driver uses the stored values. The
 * new driver therefore creates the same shard, or finds that the shard already exists.
 *
 * <p>After the splits, one shard owns exactly the requested range of slots. That shard is normally a new shard. If the
 * range begins at the original shard's first slot, however, the original shard keeps the range. The last step transfers
 * the leadership of the shard with the range to the operation's target node.
 */
final class SplitSteps extends Steps {
    private final Operation.SplitShard split;

    SplitSteps(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        super(operation, context, attempt);
        this.split = (Operation.SplitShard) operation.operation();
    }

    /**
     * Returns the slot at which to split next, in order to give the range {@code run} a shard of its own. The returned
     * slot becomes the first slot of the new shard. Returns -1 if the shard already owns exactly {@code run}.
     */
    static int cut(SlotRange owned, SlotRange run) {
        if (run.last() < owned.last()) {
            return run.last() + 1;
        }
        return run.first() > owned.first() ? run.first() : -1;
    }

    /**
     * Returns the slot range that the operation moves into a shard of its own. There is always exactly one range,
     * because the placement driver refuses to start any other split.
     */
    static SlotRange run(Operation.SplitShard split) {
        return split.childSlots().get(0);
    }

    static CatalogOperation.At first(Operation.SplitShard split, CatalogEdit edit, long now) {
        CatalogShard parent = edit.group(split.shard());
        if (parent == null) {
            throw new IllegalArgumentException("there is no shard " + split.shard());
        }
        return splitting(CatalogOperation.At.first(Phase.SPLIT, now), parent, run(split), edit);
    }

    private static CatalogOperation.At splitting(
            CatalogOperation.At at, CatalogShard parent, SlotRange run, CatalogEdit edit) {
        int cut = cut(parent.slots(), run);
        return at.making(
                edit.takeShard(),
                parent.epoch() + 1,
                new SlotRange(cut, parent.slots().last()));
    }

    @Override
    StepResult step() {
        return at.phase() == Phase.HAND_OVER ? handOver() : split();
    }

    @Override
    StepResult abort(String why) {
        if (at.phase() == Phase.HAND_OVER) {
            return StepResult.done("the shard is split, but the leadership was not transferred: " + why, edit -> {});
        }
        CatalogShard parent = context.catalog().group(split.shard());
        if (parent == null) {
            return StepResult.failed("there is no shard " + split.shard(), edit -> {});
        }
        CatalogShard whole = fence(parent);
        return whole == null ? StepResult.STAY : aborted(whole, why);
    }

    @Override
    boolean isHalfDone() {
        return at.phase() == Phase.SPLIT && at.number() > 0;
    }

    private StepResult aborted(CatalogShard whole, String why) {
        CatalogShard stamped = whole.with(whole.stamps().failed(context.now()));
        return isHalfDone()
                ? StepResult.failed("only one of two splits was completed: " + why, edit -> edit.put(stamped))
                : StepResult.undone(why, edit -> edit.put(stamped));
    }

    private StepResult split() {
        CatalogShard parent = context.catalog().group(split.shard());
        if (parent == null) {
            return StepResult.failed("there is no shard " + split.shard(), edit -> {});
        }
        for (ReplicaState replica : context.replicas(parent.id())) {
            if (!replica.voter() && context.isDisposable(replica.node())) {
                // A shard with a learner cannot be split. The planner adds a standby learner again afterwards.
                actions.removeReplica(parent.id(), replica.node(), Byte.MAX_VALUE);
            }
        }
        Answer answer = recordAnswer(
                actions.split(parent.id(), parent.epoch(), at.epoch(), piece().first(), at.child(), at.epoch()));
        if (answer.state() == Answer.State.LATER) {
            return StepResult.STAY;
        }
        // The response does not reliably show whether this split happened: the response may describe an earlier,
        // aborted attempt. To find out, ask the shard which slots it owns now.
        Ownership owned = actions.ownership(parent.id());
        if (owned == null) {
            return StepResult.STAY;
        }
        if (owned.epoch() == parent.epoch()) {
            return answer.state() == Answer.State.REFUSED ? abort(answer.text()) : StepResult.STAY;
        }
        SlotRange kept = new SlotRange(parent.slots().first(), piece().first() - 1);
        if (owned.epoch() == at.epoch() && owned.owns(kept)) {
            return recordSplit(parent, kept);
        }
        CatalogShard whole = fenced(parent, owned);
        return whole != null
                ? aborted(whole, whyFenced())
                : StepResult.failed(
                        "the shard is in epoch " + owned.epoch() + " and owns " + owned.slots()
                                + ", but no known operation produced this state",
                        this::stampFailure);
    }

    private StepResult recordSplit(CatalogShard parent, SlotRange kept) {
        long now = context.now();
        CatalogShard left = parent.owning(kept, at.epoch()).with(parent.stamps().split(now));
        CatalogShard child = child(parent);
        int next = cut(kept, run(split));
        boolean again = kept.last() >= run(split).first() && next >= 0;
        if (again) {
            return new StepResult(
                    edit -> splitting(at.then(Phase.SPLIT, now), left, run(split), edit),
                    null,
                    "",
                    edit -> edit.put(left).put(child));
        }
        if (split.childLeader() == null) {
            return StepResult.done("", edit -> edit.put(left).put(child));
        }
        return StepResult.to(
                at.then(Phase.HAND_OVER, now), edit -> edit.put(left).put(child));
    }

    /**
     * Returns the catalog record of the shard that a split creates. The new shard inherits two things from the original
     * shard: the preferred leader, and the end times of the latest placement operations.
     *
     * <p>The new shard also inherits the original shard's hot keys, as far as these keys lie in the new shard's slots.
     * (Hot keys get special handling: their reads are spread over the replicas and their writes are rate-limited.)
     */
    private CatalogShard child(CatalogShard parent) {
        List<RelievedKey> relieved = parent.owning(piece(), at.epoch()).relieved();
        ShardStamps stamps = parent.stamps().split(context.now());
        return new CatalogShard(at.child(), at.epoch(), piece(), parent.preferredLeader(), stamps, relieved);
    }

    private StepResult handOver() {
        String leader = split.childLeader();
        CatalogShard subject = context.catalog().shards().values().stream()
                .filter(shard -> shard.slots().equals(run(split)))
                .findFirst()
                .orElse(null);
        if (leader == null || subject == null) {
            return StepResult.done(
                    "the shard was split, but the requested node was not made the leader of the split-off"
                            + " slots, because no shard's slot range matches the requested range exactly",
                    edit -> {});
        }
        if (context.isFading(leader)) {
            return StepResult.done(
                    "the shard is split, but the leadership was not transferred: the disposable node " + leader
                            + " is stopping or does not answer",
                    edit -> {});
        }
        Answer answer = recordAnswer(actions.transfer(subject.id(), leader));
        return switch (answer.state()) {
            case DONE -> StepResult.done("", edit -> edit.update(subject.id(), shard -> shard.preferring(leader)));
            case REFUSED -> {
                // The node that should lead the new shard has refused the leadership. The node may simply not have
                // applied the split yet, and so have no replica of the new shard. Retry for a limited time, and then
                // finish the split without transferring the leadership.
                yield attempt.hasStalled(context.settings().settleMillis(), context.now())
                        ? StepResult.done(
                                "the shard is split, but the leadership was not transferred: " + answer.text(),
                                edit -> {})
                        : StepResult.STAY;
            }
            default -> StepResult.STAY;
        };
    }
}
