package io.elastickv.embedded.internal.commit;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Store;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One attempt of a transaction: its commit, and the locks that it may take before. Those only keep writers away; reads
 * and the commit still check for themselves, so it does no harm if they are lost. For one thread at a time.
 */
public final class Coordinator implements AutoCloseable {
    /** What keys are locked for. Neither holds up a plain read. */
    public enum Purpose {
        READ,
        /** As two that have locked a key could not both write it, the second one waits. */
        UPDATE
    }

    private final Coordinators node;
    private final Store store;
    private final long beganMillis;
    private final long deadlineNanos;
    private final List<TwoPhaseCommit> locks = new ArrayList<>();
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

    /** Locks at least one key until the close; gives false if an older transaction is in the way. */
    public CompletableFuture<Boolean> lock(Collection<Bytes> keys, Purpose purpose) {
        SlotBatches batches = new SlotBatches();
        for (Bytes key : keys) {
            if (purpose == Purpose.UPDATE) {
                batches.add(new Command.Get(UnsafeBytes.array(key)));
            } else {
                batches.require(UnsafeBytes.array(key), Precondition.ALWAYS);
            }
        }
        TwoPhaseCommit part = newPart(batches.primarySlot(), batches.bySlot);
        locks.add(part);
        return part.prepare().thenApply(Optional::isEmpty);
    }

    /** Gives the answer of the primary slot, or of one that has not prepared. */
    public CompletableFuture<CommandResult> commit(SlotBatches batches) {
        Map<Integer, Command.AtomicBatch> others = new HashMap<>(batches.bySlot);
        Command.AtomicBatch primary = Objects.requireNonNull(others.remove(batches.primarySlot()));
        if (others.isEmpty() && locks.isEmpty()) {
            return store.until(deadlineNanos).write(batches.primarySlot(), primary, ByteWriter.sizeOf(primary));
        }
        return newPart(batches.primarySlot(), others).run(primary).thenApply(result -> {
            if (result instanceof CommandResult.Decided late) {
                node.sawShardTime(late.millis());
            }
            return result;
        });
    }

    /** Does not wait. Idempotent. */
    @Override
    public void close() {
        locks.forEach(part -> Futures.ignore(part.abort(), "unlocking"));
        locks.clear();
    }
}
