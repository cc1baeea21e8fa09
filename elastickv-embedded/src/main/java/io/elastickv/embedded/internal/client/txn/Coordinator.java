package io.elastickv.embedded.internal.client.txn;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.command.TransactionResult;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * One attempt of a transaction: its commit, and the locks that it may take before. Those only keep writers away; reads
 * and the commit still check for themselves, so it does no harm if they are lost. For one thread at a time.
 */
public final class Coordinator {

    private final Coordinators node;
    private final Store store;
    private final long beganMillis;
    private final long deadlineNanos;
    private boolean hasLocks;
    private long nextPart;

    Coordinator(Coordinators node, Store store, long beganMillis, long firstPart, long deadlineNanos) {
        this.node = node;
        this.store = store.direct();
        this.beganMillis = beganMillis;
        this.nextPart = firstPart;
        this.deadlineNanos = deadlineNanos;
    }

    private TwoPhaseCommit newPart(int primarySlot, Map<Integer, Command.AtomicBatch> prepared) {
        TransactionId id = new TransactionId(beganMillis, nextPart++, primarySlot, node.commitDeadlineMillis());
        return new TwoPhaseCommit(store, id, prepared, deadlineNanos);
    }

    /** Creates intents that only lock keys and are never committed. */
    TwoPhaseCommit newLockingPart(SlotBatches batches) {
        hasLocks = true;
        return newPart(batches.primarySlot(), batches.bySlot);
    }

    /** Gives the answer of the primary slot, or of one that has not prepared. */
    public CompletableFuture<CommandResult> commit(SlotBatches batches) {
        Map<Integer, Command.AtomicBatch> others = new HashMap<>(batches.bySlot);
        Command.AtomicBatch primary = Objects.requireNonNull(others.remove(batches.primarySlot()));
        if (others.isEmpty() && !hasLocks) {
            return store.until(deadlineNanos).write(batches.primarySlot(), primary, ByteWriter.sizeOf(primary));
        }
        return newPart(batches.primarySlot(), others).run(primary).thenApply(result -> {
            if (result instanceof TransactionResult.Decided late) {
                node.sawShardTime(late.millis());
            }
            return result;
        });
    }
}
