package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The steps of one running placement operation. An instance lives for one pass of the driver. All data that a step
 * needs is in the operation's catalog record, so any driver can continue the operation. Every step is idempotent.
 */
public abstract class Steps {
    final CatalogOperation operation;
    final CatalogOperation.At at;
    final DriverContext context;
    final Actions actions;
    final StepAttempt attempt;

    Steps(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        this.operation = operation;
        this.at = operation.at();
        this.context = context;
        this.actions = context.actions();
        this.attempt = attempt;
    }

    /**
     * Returns the operation's first step. Any ids that the step needs are allocated from the catalog's counters through
     * {@code edit}.
     */
    public static CatalogOperation.At begin(Operation operation, CatalogEdit edit, long now) {
        return switch (operation.kind()) {
            case ADD_REPLICA, MOVE_REPLICA, REPLACE_REPLICA -> CatalogOperation.At.first(Phase.ADD, now);
            case REMOVE_REPLICA -> CatalogOperation.At.first(Phase.REMOVE, now);
            case TRANSFER_LEADER -> CatalogOperation.At.first(Phase.TRANSFER, now);
            case SPLIT_SHARD -> SplitSteps.first((Operation.SplitShard) operation, edit, now);
            case MERGE_SHARDS -> CatalogOperation.At.first(Phase.MEASURE, now);
            case RELIEVE_KEY, END_RELIEF, RELEASE_NODE -> CatalogOperation.At.first(Phase.RECORD, now);
        };
    }

    /** Executes the operation's current step, unless the step has already taken effect, and returns the result. */
    abstract StepResult step();

    /**
     * Aborts the operation, or returns {@link StepResult#STAY} if the operation cannot be aborted at its current step.
     */
    abstract StepResult abort(String why);

    /**
     * Ends an optional operation early because a hand-over needs the shard or the budget. Returns
     * {@link StepResult#STAY} if the operation should rather continue, because it is short or cannot be interrupted.
     */
    StepResult giveWay(String why) {
        return StepResult.STAY;
    }

    /**
     * Returns whether aborting the operation at its current step would leave some of its changes in place. If so, the
     * placement driver waits longer before aborting, in case the nodes involved are only restarting. See
     * {@link DriverSettings#halfDoneMillis}.
     */
    boolean isHalfDone() {
        return false;
    }

    /**
     * Cancels a split request or merge request that has been sent to the shard but has not taken effect yet.
     *
     * <p>A split or merge request is valid for only one epoch, which is the version number of the shard's set of slots.
     * This method cancels the request by making the shard change its epoch. On success, the shard has a new epoch and
     * still owns all its slots.
     *
     * @return the shard's record with the new epoch (the version of its set of slots) if the split or merge was
     *     cancelled. Null if the split or merge has already taken effect. Also null if the outcome is not known yet.
     */
    final @Nullable CatalogShard fence(CatalogShard shard) {
        Answer fenced = actions.fence(shard.id(), shard.epoch(), at.epoch());
        Ownership owned = fenced.isDone() ? actions.ownership(shard.id()) : null;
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
    final String whyFenced() {
        return at.note().isEmpty() ? "an earlier placement driver aborted the operation" : at.note();
    }

    /** Records a failure on the operation's shards, so that the planner leaves them alone for a while. */
    final void stampFailure(CatalogEdit edit) {
        for (int group : operation.operation().groups()) {
            edit.update(group, shard -> shard.with(shard.stamps().failed(context.now())));
        }
    }

    /** Records an answer as the progress of the current step, and returns the same answer. */
    final Answer recordAnswer(Answer answer) {
        return attempt.recordAnswer(answer, context.now());
    }

    /** Returns the slots that the current step of a split or merge moves. */
    final SlotRange piece() {
        return Objects.requireNonNull(at.piece(), () -> "the step has no slot range: " + at);
    }

    /** Returns the steps for the kind of {@code operation}. */
    static Steps of(CatalogOperation operation, DriverContext context, StepAttempt attempt) {
        return switch (operation.operation().kind()) {
            case ADD_REPLICA, REMOVE_REPLICA, MOVE_REPLICA, REPLACE_REPLICA ->
                new ReplicaSteps(operation, context, attempt);
            case TRANSFER_LEADER -> new TransferSteps(operation, context, attempt);
            case SPLIT_SHARD -> new SplitSteps(operation, context, attempt);
            case MERGE_SHARDS -> new MergeSteps(operation, context, attempt);
            case RELIEVE_KEY, END_RELIEF, RELEASE_NODE -> new RecordSteps(operation, context, attempt);
        };
    }
}
