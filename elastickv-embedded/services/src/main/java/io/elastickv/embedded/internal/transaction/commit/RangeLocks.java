package io.elastickv.embedded.internal.transaction.commit;

import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.transaction.draft.KeyIntervals;
import io.elastickv.embedded.internal.transaction.draft.RangeReads;
import io.elastickv.embedded.internal.transaction.draft.SlotBatches;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The shared locks that a transaction attempt takes on key ranges before reading the ranges. Without the locks,
 * frequent writes to a range could make the transaction retry forever.
 *
 * <p>Correctness does not depend on the locks, because the commit still checks that the ranges are unchanged. Losing a
 * lock causes at most a retry. Not thread-safe.
 */
public final class RangeLocks implements AutoCloseable {

    private final Coordinator coordinator;
    private final KeyIntervals locked = new KeyIntervals();
    private final List<TwoPhaseCommit> intents = new ArrayList<>();

    public RangeLocks(Coordinator coordinator) {
        this.coordinator = coordinator;
    }

    /**
     * Locks a key interval within one partition. The result is false if this attempt must abort in favor of another
     * transaction.
     */
    public CompletableFuture<Boolean> lock(KeyInterval keys) {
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
