package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The locks that one attempt of a transaction takes before it reads. The locks only keep writers away. Reads and the
 * commit still validate the keys, so a lost lock costs at most a retry. Only one thread at a time may use an instance.
 */
final class KeyLocks implements AutoCloseable {

    /** The reason for locking a key. Neither kind of lock delays a plain read. */
    enum Purpose {
        READ,
        /** The attempt may write the key, so other attempts that lock the key must wait. */
        UPDATE
    }

    private final Coordinator coordinator;
    private final List<TwoPhaseCommit> locks = new ArrayList<>();

    KeyLocks(Store store, Coordinator coordinator, long deadlineNanos) {
        this.coordinator = coordinator;
    }

    /** Locks at least one key until {@link #close}. The result is false if the attempt must give way to another. */
    CompletableFuture<Boolean> lock(Collection<Bytes> keys, Purpose purpose) {
        SlotBatches batches = new SlotBatches();
        for (Bytes key : keys) {
            if (purpose == Purpose.UPDATE) {
                batches.add(new Command.Get(UnsafeBytes.array(key)));
            } else {
                batches.require(UnsafeBytes.array(key), Precondition.ALWAYS);
            }
        }
        TwoPhaseCommit part = coordinator.newLockingPart(batches);
        locks.add(part);
        return part.prepare().thenApply(Optional::isEmpty);
    }

    /** Releases the locks without waiting. Idempotent. */
    @Override
    public void close() {
        locks.forEach(part -> Futures.ignore(part.abort(), "unlocking"));
        locks.clear();
    }
}
