package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import io.elastickv.api.Fence;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.client.Fences;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at an optimistic read-modify-write: reads a consistent snapshot into a {@link Draft}, and commits the
 * draft's writes on the condition that nothing it read has changed. Under contention, the attempt locks keys before it
 * reads them. {@link #close} may be called from any thread, and the other methods from one thread at a time.
 */
final class Attempt implements AutoCloseable {

    /** A shard returns larger amounts of values only when a body asks for them. */
    private static final int PREFETCH_BYTES = 2 << 20;

    final Draft draft = new Draft();

    private final Store store;
    private final Coordinators coordinators;
    private final Coordinator coordinator;
    private final long deadlineNanos;
    private final boolean first;
    private final KeyLocks.Purpose purpose;
    private final @Nullable KeyLocks locks;

    private @Nullable RangeLocks rangeLocks;
    private OptionalLong leaderClockOffset = OptionalLong.empty();
    private boolean conflicted;
    private boolean sharingFailed;
    private long readNanos;

    /** Whether the reads may be outdated or inconsistent, so that even a read-only draft needs a commit. */
    private boolean unconfirmed;

    private boolean closed;

    /**
     * @param store completes futures on event loops, and waits for room in the node's admission
     * @param history the earlier attempts, of which the start decides who goes first in a conflict
     * @param locking the kind of lock to take on each key that a body reads, or null to take no locks
     */
    Attempt(
            Store store,
            Coordinators coordinators,
            ConflictHistory history,
            long deadlineNanos,
            KeyLocks.@Nullable Purpose locking) {
        this.store = store;
        this.first = history.conflicts() == 0;
        this.coordinators = coordinators;
        this.deadlineNanos = deadlineNanos;
        this.coordinator = coordinators.begin(store, history.beganMillis(), deadlineNanos);
        this.purpose = locking == null ? KeyLocks.Purpose.READ : locking;
        this.locks = locking == null ? null : new KeyLocks(store, coordinator, deadlineNanos);
    }

    long wallMillis() {
        return coordinators.nowMillis();
    }

    /** Returns the time of the leader of a key's shard as far as it is known, and otherwise this node's time. */
    long leaderMillis(Bytes key) {
        long reported = draft.reads.leaderMillis(key);
        return reported != 0 ? reported : wallMillis() + leaderClockOffset.orElse(0);
    }

    /**
     * Returns the time to assume when deciding whether an expiry time may have passed for the leader of a key's shard.
     * If the leader has not reported its clock and this node is not expected to be the leader, any time may have
     * passed.
     */
    long latestLeaderMillis(Bytes key) {
        long reported = draft.reads.leaderMillis(key);
        return reported != 0 || unconfirmed ? Math.max(reported, wallMillis()) : Long.MAX_VALUE;
    }

    /**
     * Derives the leader's clock from a key that has an expiry, because the queries of earlier cluster versions do not
     * report that clock. Blocks at most once per attempt.
     */
    void measureLeaderClock(Bytes expiringKey, long callDeadlineNanos) {
        if (leaderClockOffset.isEmpty() && !store.isActive(ClusterVersion.THIRD)) {
            leaderClockOffset = OptionalLong.of(store.until(callDeadlineNanos)
                    .await(false, here -> here.async().metadata(expiringKey))
                    .flatMap(info ->
                            info.timeToLive().flatMap(left -> info.expiresAt().map(end -> end.minus(left))))
                    .map(leaderTime -> leaderTime.toEpochMilli() - wallMillis())
                    .orElse(0L));
        }
    }

    boolean isLocking() {
        return locks != null;
    }

    /** Returns whether a read has found a conflict. The attempt must then be repeated, whatever its bodies did. */
    boolean isConflicted() {
        return conflicted;
    }

    /** Locks the keys, if this attempt takes locks. The result is false if the attempt must give way to another. */
    synchronized CompletableFuture<Boolean> lock(Collection<Bytes> keys, Predicate<Bytes> isOnlyRead) {
        if (locks == null || closed) {
            return CompletableFuture.completedFuture(!closed);
        }
        return locks.lock(keys, key -> purpose == KeyLocks.Purpose.READ || isOnlyRead.test(key));
    }

    /** Returns whether another request was using one of the keys that this attempt has locked. */
    boolean hadToWait() {
        return locks != null && locks.hadToWait();
    }

    /**
     * Fetches the keys that the bodies are expected to read. The result is false after a conflict.
     *
     * @param fromLocalReplica whether keys of one slot may be read without confirming that the replica is up to date
     */
    CompletableFuture<Boolean> prefetch(Collection<Bytes> keys, boolean fromLocalReplica) {
        if (keys.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        unconfirmed = fromLocalReplica && ReadSet.areInOneSlot(keys);
        Store inTime = store.until(deadlineNanos);
        return (unconfirmed
                        ? draft.reads.readUnconfirmed(inTime, keys)
                        : draft.reads.read(inTime, keys, PREFETCH_BYTES))
                // If the values are too large to fetch together, the bodies fetch only the values that they use.
                .exceptionallyCompose(failure -> Futures.cause(failure) instanceof InvalidRequestException
                        ? prefetchMetadata(keys)
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Boolean> prefetchMetadata(Collection<Bytes> keys) {
        if (unconfirmed || store.isActive(ClusterVersion.THIRD) || !ReadSet.areInOneSlot(keys)) {
            return CompletableFuture.completedFuture(true);
        }
        unconfirmed = true;
        return draft.reads.readMetadata(store.until(deadlineNanos), List.copyOf(keys));
    }

    /**
     * Makes the stored state of the keys available in the draft. Blocks if a key has not been fetched yet.
     *
     * @param withValues whether the caller needs the values, and not only the metadata
     * @throws CancellationException after a conflict
     */
    void read(List<Bytes> keys, boolean withValues, long callDeadlineNanos) {
        List<Bytes> missing = new ArrayList<>();
        for (Bytes key : keys) {
            if (!draft.reads.contains(key, withValues)) {
                missing.add(key);
            }
        }
        if (!conflicted && !missing.isEmpty() && !draft.reads.tryReadLocally(store, missing, wallMillis())) {
            conflicted = !fetch(missing, withValues ? ReadSet.ALL_VALUES : 0, callDeadlineNanos);
        }
        draft.readKeys.addAll(keys);
        checkNotConflicted();
    }

    /** Ends the attempt as a conflict, because a body that may read only committed data has reached a pending write. */
    void abortSharing() {
        conflicted = true;
        sharingFailed = true;
        checkNotConflicted();
    }

    boolean hasSharingFailed() {
        return sharingFailed;
    }

    /** Throws {@link CancellationException} if a read has found a conflict. */
    void checkNotConflicted() {
        if (conflicted) {
            throw new CancellationException("a key that the transaction read has changed; let this"
                    + " exception propagate so that the transaction is retried");
        }
    }

    /**
     * Blocks until keys have been added to the draft's reads. The answers are processed on the calling thread, so after
     * an interrupt no late answer changes the draft while another body is using it.
     */
    private boolean fetch(List<Bytes> keys, int maxValueBytes, long callDeadlineNanos) {
        CallbackBatcher.beforeBlocking();
        long startNanos = store.nanoTime();
        boolean consistent = (locks == null || store.await(false, here -> lock(keys, key -> false)))
                && store.until(callDeadlineNanos).await(false, here -> draft.reads.read(here, keys, maxValueBytes));
        readNanos += store.nanoTime() - startNanos;
        return consistent;
    }

    /** Returns the total time for which bodies have waited for keys. */
    long readNanos() {
        return readNanos;
    }

    /**
     * Fetches the start of an interval within one partition. Blocks until the draft's reads contain more of it.
     *
     * @param needed the number of entries that the caller still needs
     * @throws CancellationException after a conflict
     */
    void readRange(KeyInterval keys, boolean reverse, int needed, long callDeadlineNanos) {
        checkNotConflicted();
        if (draft.reads.tryReadRangeLocally(store, keys, reverse, needed, wallMillis())) {
            return;
        }
        CallbackBatcher.beforeBlocking();
        conflicted = (isLocking() && !lockRange(keys))
                || !store.until(callDeadlineNanos)
                        .await(false, here -> draft.reads.readRange(here, keys, reverse, needed));
        checkNotConflicted();
    }

    /**
     * Locks an interval. Attempts that read from the same partition first take turns on a key that stands for the
     * partition. Otherwise all of them would get the shared lock, and only one of them could commit its writes.
     */
    private boolean lockRange(KeyInterval keys) {
        List<Bytes> partition = List.of(UnsafeBytes.wrap(RangeReads.slotKey(keys)));
        return store.await(false, here -> lock(partition, key -> false))
                && store.await(false, here -> lockInterval(keys));
    }

    private synchronized CompletableFuture<Boolean> lockInterval(KeyInterval keys) {
        if (rangeLocks == null) {
            rangeLocks = new RangeLocks(coordinator);
        }
        return closed ? CompletableFuture.completedFuture(false) : rangeLocks.lock(keys);
    }

    /** Returns whether a commit is certain to validate whatever further bodies read. */
    boolean validatesAllReads() {
        return unconfirmed || draft.hasWrites();
    }

    /** Returns whether the results of the bodies are final only after {@link #commit}. */
    boolean needsCommit() {
        return draft.hasWrites()
                || !draft.fences.isEmpty()
                || (unconfirmed && (!draft.readKeys.isEmpty() || draft.reads.hasUsedRanges()));
    }

    /** Commits the draft. The result is false after a conflict, or if a fence is not held. */
    CompletableFuture<Boolean> commit() {
        return Futures.guarded(() -> {
            SlotBatches batches = draft.toBatches(this::isProbablyUnwatched);
            return coordinator.commit(batches).thenApply(result -> {
                boolean applied = TwoPhaseCommit.isApplied(result);
                if (applied && locks != null) {
                    locks.committed(batches);
                }
                return applied;
            });
        });
    }

    /** Asks the local replica. A wrong answer costs one conflict, after which all writes are sent. */
    private boolean isProbablyUnwatched(Bytes key) {
        ShardStateMachine replica =
                first && store.isActive(ClusterVersion.THIRD) ? store.localReplica(KeySlot.of(key)) : null;
        return replica != null && !replica.system().feeds.usage().isWatched();
    }

    /** Returns the first of the draft's fences that is certainly not held any more. Never fails. */
    CompletableFuture<Optional<Fence>> firstLostFence() {
        return Fences.firstLost(store.until(deadlineNanos), draft.fences);
    }

    /** Releases the locks without waiting. Idempotent. */
    @Override
    public synchronized void close() {
        closed = true;
        if (rangeLocks != null) {
            rangeLocks.close();
        }
        if (locks != null) {
            locks.close();
        }
    }
}
