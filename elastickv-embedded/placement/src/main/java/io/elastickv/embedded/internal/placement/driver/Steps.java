package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import org.jspecify.annotations.Nullable;

/**
 * The steps of one kind of placement operation. Implementations are stateless. All data that a step needs is in the
 * operation's catalog record, so any driver can continue the operation. Every step is idempotent.
 */
public interface Steps {

    /**
     * Returns the operation's first step. Any ids that the step needs are allocated from the catalog's counters through
     * {@code edit}.
     */
    CatalogOperation.At begin(Operation operation, CatalogEdit edit, long now);

    /** Executes the operation's current step, unless the step has already taken effect, and returns the result. */
    StepResult step(CatalogOperation operation, DriverContext context, StepAttempt attempt);

    /**
     * Aborts the operation, or returns {@link StepResult#STAY} if the operation cannot be aborted at its current step.
     */
    StepResult abort(CatalogOperation operation, DriverContext context, StepAttempt attempt, String why);

    /**
     * Ends an optional operation early because a hand-over needs the shard or the budget. Returns
     * {@link StepResult#STAY} if the operation should rather continue, because it is short or cannot be interrupted.
     */
    default StepResult giveWay(CatalogOperation operation, DriverContext context, StepAttempt attempt, String why) {
        return StepResult.STAY;
    }

    /**
     * Returns whether aborting the operation at its current step would leave some of its changes in place. If so, the
     * placement driver waits longer before aborting, in case the nodes involved are only restarting. See
     * {@link DriverSettings#halfDoneMillis}.
     */
    default boolean isHalfDone(CatalogOperation operation) {
        return false;
    }

    /**
     * Cancels a split request or merge request that has been sent to the shard but has not taken effect yet.
     *
     * <p>A split or merge request is valid for only one epoch, which is the version number of the shard's set of slots.
     * This method cancels the request by making the shard change its epoch. On success, the shard has a new epoch and
     * still owns all its slots.
     *
     * @param epoch the epoch that the shard would have after the pending change
     * @return the shard's record with the new epoch (the version of its set of slots) if the split or merge was
     *     cancelled. Null if the split or merge has already taken effect. Also null if the outcome is not known yet.
     */
    static @Nullable CatalogShard fence(CatalogShard shard, long epoch, DriverContext context) {
        Answer fenced = context.actions().fence(shard.id(), shard.epoch(), epoch);
        Ownership owned = fenced.isDone() ? context.actions().ownership(shard.id()) : null;
        return owned == null ? null : fenced(shard, owned);
    }

    /**
     * Checks whether a split or merge step on the shard was cancelled (see {@link #fence}). The method compares
     * {@code shard}, which is the shard's entry in the cluster's metadata, with {@code owned}, which is what the shard
     * itself reports. An executed step changes both the shard's slots and its epoch (a version number), but a
     * cancellation changes only the epoch. So the same slots with a different epoch mean that the step was cancelled.
     *
     * <p>If the step was cancelled, the result is a copy of the shard's record with the reported epoch. If not, the
     * result is null.
     */
    static @Nullable CatalogShard fenced(CatalogShard shard, Ownership owned) {
        return owned.epoch() != shard.epoch() && owned.owns(shard.slots())
                ? shard.owning(shard.slots(), owned.epoch())
                : null;
    }

    /**
     * Returns the explanation to record when the placement driver finds that a split or merge is already cancelled on
     * the shard (see {@link #fence}). There are two possible causes. A previous driver may have cancelled the
     * operation. Or the current driver cancelled it, but the shard's confirmation did not arrive in time.
     */
    static String whyFenced(CatalogOperation operation) {
        String note = operation.at().note();
        return note.isEmpty() ? "an earlier placement driver aborted the operation" : note;
    }

    /** Records a failure on the shard, so that the planner leaves the shard alone for a while. */
    static void stampFailure(CatalogEdit edit, int group, long now) {
        edit.update(group, shard -> shard.with(shard.stamps().failed(now)));
    }

    /** Returns the stateless steps for the kind of {@code operation}. */
    static Steps of(Operation operation) {
        return switch (operation.kind()) {
            case ADD_REPLICA, REMOVE_REPLICA, MOVE_REPLICA, REPLACE_REPLICA -> new ReplicaSteps();
            case TRANSFER_LEADER -> new TransferSteps();
            case SPLIT_SHARD -> new SplitSteps();
            case MERGE_SHARDS -> new MergeSteps();
            case RELIEVE_KEY, END_RELIEF, RELEASE_NODE -> new RecordSteps();
        };
    }
}
