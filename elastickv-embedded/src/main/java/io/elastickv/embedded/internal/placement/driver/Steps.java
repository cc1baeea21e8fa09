package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.plan.Operation;
import org.jspecify.annotations.Nullable;

/**
 * The steps of one kind of operation. They remember nothing: what a step needs is in the operation's record, so any
 * driver goes on from there; and taking a step twice does no harm.
 */
public interface Steps {

    /** The first step; what it needs to remember is taken from the catalog's counters. */
    CatalogOperation.At begin(Operation operation, CatalogEdit edit, long now);

    /** Takes the step that the operation is at, if it was not taken yet, and says what it leads to. */
    Advance step(CatalogOperation operation, Scene scene, Attempt attempt);

    /** Gives the operation up, or says {@link Advance#STAY} if it cannot be given up where it is. */
    Advance giveUp(CatalogOperation operation, Scene scene, Attempt attempt, String why);

    /**
     * Whether a part of it has happened, so that it would end neither as done nor as undone if it were given up where
     * it is. It waits for nodes that may just be started again, see {@link DriverSettings#halfDoneMillis}.
     */
    default boolean isHalfDone(CatalogOperation operation) {
        return false;
    }

    /**
     * Lets a change never happen that was asked of a shard, unless it has: the shard is in another epoch then, with all
     * its slots.
     *
     * @param epoch the shard's epoch after the change
     * @return the shard as it is then; null if the change has happened, or that is not known yet
     */
    static @Nullable CatalogShard fence(CatalogShard shard, long epoch, Scene scene) {
        Answer fenced = scene.actions().fence(shard.id(), shard.epoch(), epoch);
        Ownership owned = fenced.isDone() ? scene.actions().ownership(shard.id()) : null;
        return owned == null ? null : fenced(shard, owned);
    }

    /** A shard that says that it is in another epoch, and owns what it did; null if it says something else. */
    static @Nullable CatalogShard fenced(CatalogShard shard, Ownership owned) {
        return owned.epoch() != shard.epoch() && owned.owns(shard.slots())
                ? shard.owning(shard.slots(), owned.epoch())
                : null;
    }

    /**
     * Why an operation was given up that is found to be: by this driver, which was not told so in time, or by an
     * earlier one.
     */
    static String whyFenced(CatalogOperation operation) {
        String note = operation.at().note();
        return note.isEmpty() ? "an earlier driver has given it up" : note;
    }

    /** Marks the shard: for a while nothing else is tried with it. */
    static void stampFailure(CatalogEdit edit, int group, long now) {
        CatalogShard shard = edit.group(group);
        if (shard != null) {
            edit.put(shard.with(shard.stamps().failed(now)));
        }
    }

    /** The steps of {@code operation}; they keep no state. */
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
