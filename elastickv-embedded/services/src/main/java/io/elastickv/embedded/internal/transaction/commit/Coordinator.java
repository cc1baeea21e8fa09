package io.elastickv.embedded.internal.transaction.commit;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transaction.draft.SlotBatches;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Coordinates one attempt of a transaction: takes the attempt's locks, if any, and runs the commit. Only one thread at
 * a time may use an instance.
 *
 * <p>The locks serve only to keep other writers away. The commit still checks that the data that was read is unchanged,
 * so a lost lock costs at most a retry.
 */
public final class Coordinator {

    private final Coordinators node;
    private final Store store;
    private final long beganMillis;
    private final long firstPart;
    private final long deadlineNanos;
    private boolean hasLocks;
    private long nextPart;

    Coordinator(Coordinators node, Store store, long beganMillis, long firstPart, long deadlineNanos) {
        this.node = node;
        this.store = store.direct();
        this.beganMillis = beganMillis;
        this.firstPart = firstPart;
        this.nextPart = firstPart;
        this.deadlineNanos = deadlineNanos;
    }

    /**
     * Returns the ID under which this transaction attempt locks keys. The commit later needs an ID of its own, which
     * includes a deadline and the slot that records the outcome. Shards can tell that the two IDs belong to the same
     * attempt, so the attempt's locks do not block its own commit.
     */
    TransactionId lockOwner() {
        return new TransactionId(beganMillis, firstPart, 0, 0);
    }

    /** Returns the time since the first attempt began. The result is bounded, because the wall clock may jump. */
    int ageMillis() {
        return (int) Math.max(0, Math.min(Coordinators.COMMIT_WINDOW_MILLIS, node.nowMillis() - beganMillis));
    }

    /** See {@link Coordinators#onClose}. */
    Runnable onClose(Supplier<CompletableFuture<?>> release) {
        return node.onClose(release);
    }

    private TwoPhaseCommit newPart(Store sender, List<Part> parts, boolean perShard) {
        TransactionId id =
                new TransactionId(beganMillis, nextPart++, parts.get(0).slot(), node.commitDeadlineMillis());
        return new TwoPhaseCommit(node.running, sender, id, parts, perShard, deadlineNanos);
    }

    /**
     * Creates a two-phase commit that is used only to lock keys. A shard locks the keys of a transaction when it
     * prepares the transaction, so the caller runs the prepare phase and never commits. This way of locking needs no
     * command that is newer than cluster version 2.
     */
    TwoPhaseCommit newLockingPart(SlotBatches batches) {
        hasLocks = true;
        return newPart(store, batches.parts(), false);
    }

    /**
     * Applies all steps atomically if all requirements are met. The future completes on an event loop.
     *
     * @return normally a {@link CommandResult.BatchDone} with the results of the steps in the primary slot (the slot
     *     that records the commit). If this attempt to commit lost a conflict with another transaction or was aborted,
     *     nothing was changed. The result is then {@link CommandResult.Blocked} or {@link TransactionResult.Decided}.
     */
    public CompletableFuture<CommandResult> commit(SlotBatches batches) {
        return commit(batches, false);
    }

    /** Like {@link #commit(SlotBatches)}. If {@code evenIfFull} is true, a full node does not prevent the commit. */
    public CompletableFuture<CommandResult> commit(SlotBatches batches, boolean evenIfFull) {
        Store sender = evenIfFull ? store.evenIfFull() : store;
        List<Part> parts = batches.parts();
        boolean perShard = store.isActive(ClusterFeature.SHARD_COMMITS);
        if (!perShard && parts.size() == 1 && !hasLocks) {
            Command.AtomicBatch batch = parts.get(0).batch();
            return sender.until(deadlineNanos).write(parts.get(0).slot(), batch, ByteWriter.sizeOf(batch));
        }
        return newPart(sender, parts, perShard).run().thenApply(result -> {
            if (result instanceof TransactionResult.Decided late) {
                node.sawShardTime(late.millis());
            }
            return result;
        });
    }
}
