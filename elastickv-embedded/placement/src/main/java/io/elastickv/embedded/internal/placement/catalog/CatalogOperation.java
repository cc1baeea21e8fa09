package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.RunningOperation;
import org.jspecify.annotations.Nullable;

/**
 * A placement operation that is in progress.
 *
 * @param id the operation's id, which is never reused
 * @param operation the change that is being carried out
 * @param reason the reason for the operation as text for operators, including the relevant measurements
 * @param by who started the operation: {@link #OPERATOR} if an operator requested it, or else the name of the planner's
 *     {@link io.elastickv.embedded.internal.placement.plan.model.Rule} that proposed it
 * @param startedMillis the start time, in milliseconds since 1970
 * @param at the operation's current step
 */
public record CatalogOperation(long id, Operation operation, String reason, String by, long startedMillis, At at) {

    /** The initiator of operations that a person or the application requested. */
    public static final String OPERATOR = "operator";

    /** The value of {@link At#child} when no shard is being created. */
    public static final int NO_SHARD = -1;

    /**
     * The current step of a placement operation, such as a shard split. The record also holds the data that is needed
     * to execute or repeat the step.
     *
     * @param phase the kind of step
     * @param number the number of steps that were recorded before this step
     * @param sinceMillis the time at which the step began
     * @param note an explanation of why the operation reached this step, such as the reason for a rollback; may be
     *     empty
     * @param child the id of the shard that is being created, or {@link #NO_SHARD}
     * @param epoch the epoch (the version of a shard's slot ownership) that results from the step, or 0 if the step
     *     changes no epoch
     * @param piece the slots that the step works on. In a split, these are the slots that the new shard receives. In a
     *     merge, these are the slots that are currently being moved. The value is null in all other steps.
     */
    public record At(
            Phase phase,
            int number,
            long sinceMillis,
            String note,
            int child,
            long epoch,
            @Nullable SlotRange piece) {

        /** Returns the first step of an operation, without any step-specific data. */
        public static At first(Phase phase, long millis) {
            return new At(phase, 0, millis, "", NO_SHARD, 0, null);
        }

        /** Returns the step that follows this step, without any step-specific data. */
        public At then(Phase next, long millis) {
            return new At(next, number + 1, millis, "", NO_SHARD, 0, null);
        }

        public At noting(String other) {
            return new At(phase, number, sinceMillis, other, child, epoch, piece);
        }

        public At making(int otherChild, long otherEpoch, SlotRange slots) {
            return new At(phase, number, sinceMillis, note, otherChild, otherEpoch, slots);
        }

        public At moving(long otherEpoch, SlotRange slots) {
            return making(NO_SHARD, otherEpoch, slots);
        }
    }

    /** Returns a copy of this operation at the given step. */
    public CatalogOperation at(At other) {
        return new CatalogOperation(id, operation, reason, by, startedMillis, other);
    }

    /** Returns the planner's view of this operation. */
    public RunningOperation toRunning() {
        return new RunningOperation(id, operation, startedMillis);
    }

    /** Returns the history record for this operation with the given outcome. */
    public PastOperation ended(PastOperation.Outcome outcome, String why, long millis) {
        return new PastOperation(id, operation, reason, by, startedMillis, outcome, why, millis);
    }
}
