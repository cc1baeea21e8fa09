package io.elastickv.embedded.internal.client.txn;

import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The shared locks that an attempt takes on ranges before it reads them, so that frequent writes to a range cannot
 * starve the transaction. The commit still validates the ranges, so a lost lock costs at most a retry. Not thread-safe.
 */
final class RangeLocks implements AutoCloseable {

    private final Coordinator coordinator;
    private final KeyIntervals locked = new KeyIntervals();
    private final List<TwoPhaseCommit> intents = new ArrayList<>();

    RangeLocks(Coordinator coordinator) {
        this.coordinator = coordinator;
    }

    /** Locks an interval within one partition. The result is false if the attempt must give way to another. */
    CompletableFuture<Boolean> lock(KeyInterval keys) {
        if (KeyIntervals.following(keys, locked.containedHead(keys, false), false)
                .isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        locked.add(keys);
        SlotBatches batches = new SlotBatches();
        batches.require(RangeReads.slotKey(keys), new Precondition.RangeLocked(KeyRanges.bounds(keys)));
        TwoPhaseCommit intent = coordinator.newLockingPart(batches);
        intents.add(intent);
        return intent.prepare().thenApply(Optional::isEmpty);
    }

    /** Releases the locks without waiting. Idempotent. */
    @Override
    public void close() {
        intents.forEach(intent -> Futures.ignore(intent.abort(), "unlocking a range"));
        intents.clear();
    }
}
