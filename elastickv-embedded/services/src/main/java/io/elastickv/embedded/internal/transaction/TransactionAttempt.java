package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.Fence;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.client.Fences;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.transaction.commit.Coordinator;
import io.elastickv.embedded.internal.transaction.commit.Coordinators;
import io.elastickv.embedded.internal.transaction.commit.KeyLocks;
import io.elastickv.embedded.internal.transaction.commit.RangeLocks;
import io.elastickv.embedded.internal.transaction.commit.TwoPhaseCommit;
import io.elastickv.embedded.internal.transaction.draft.ConflictHistory;
import io.elastickv.embedded.internal.transaction.draft.Draft;
import io.elastickv.embedded.internal.transaction.draft.GrowthCheck;
import io.elastickv.embedded.internal.transaction.draft.RangeReads;
import io.elastickv.embedded.internal.transaction.draft.ReadSet;
import io.elastickv.embedded.internal.transaction.draft.SlotBatches;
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
 * One attempt to run a transaction optimistically. The attempt reads a consistent snapshot into a {@link Draft}, which
 * also collects the writes. The writes are committed only if none of the data that was read has changed. Under
 * contention, the attempt locks each key before reading the key.
 *
 * <p>Any thread may call {@link #close}. The other methods must be called by one thread at a time.
 */
final class TransactionAttempt implements AutoCloseable {

    /**
     * The limit on the bytes of values that a shard returns when keys are fetched in advance. Further values are
     * fetched only when the transaction's code reads them.
     */
    private static final int PREFETCH_BYTES = 2 << 20;

    final Draft draft = new Draft(this::isProbablyUnwatched);

    private final Store store;
    private final Coordinators coordinators;
    private final Coordinator coordinator;
    private final long deadlineNanos;
    private final boolean first;
    private final KeyLocks.Purpose purpose;
    private final @Nullable KeyLocks locks;

    /** Whether all queries report the leader's time. The version can rise after the attempt's first query. */
    private final boolean readsLeaderTime;

    private @Nullable RangeLocks rangeLocks;
    private OptionalLong leaderClockOffset = OptionalLong.empty();
    private boolean conflicted;
    private boolean sharingFailed;
    private long readNanos;
    private long fetches;

    /**
     * Whether the reads may be outdated or inconsistent. If so, even a transaction without writes needs a commit,
     * because the commit validates the reads.
     */
    private boolean unconfirmed;

    private boolean closed;

    /**
     * @param store a store that completes futures on event loops, and that waits instead of failing if the node has too
     *     many requests in flight
     * @param history describes the earlier attempts. The start time of the first attempt decides which transaction wins
     *     a conflict.
     * @param locking the kind of lock to take on each key that a body reads, or null to take no locks
     */
    TransactionAttempt(
            Store store,
            Coordinators coordinators,
            ConflictHistory history,
            long deadlineNanos,
            KeyLocks.@Nullable Purpose locking) {
        this.store = store;
        this.first = history.conflicts() == 0;
        this.readsLeaderTime = store.isActive(ClusterFeature.SHARD_READS);
        this.coordinators = coordinators;
        this.deadlineNanos = deadlineNanos;
        this.coordinator = coordinators.begin(store, history.beganMillis(), deadlineNanos);
        this.purpose = locking == null ? KeyLocks.Purpose.READ : locking;
        this.locks = locking == null ? null : new KeyLocks(store, coordinator, deadlineNanos);
    }

    long wallMillis() {
        return coordinators.nowMillis();
    }

    /**
     * Returns the time as reported by the leader of the key's shard. If that leader has reported no time, returns this
     * node's time, corrected by the difference that {@link #measureLeaderClock} has measured, or else by the difference
     * that the local replica knows. Without the correction, attempts that read locally would use another clock than
     * attempts that ask the leader.
     */
    long leaderMillis(Bytes key) {
        long reported = draft.reads.leaderMillis(key);
        return reported != 0
                ? reported
                : wallMillis()
                        + leaderClockOffset.orElseGet(() -> store.shards().clockAheadMillis(KeySlot.of(key)));
    }

    /**
     * Returns an upper estimate of the current time at the leader of a key's shard. Callers use the estimate to decide
     * whether the key may have expired.
     *
     * <p>This method returns {@link Long#MAX_VALUE} if it cannot estimate the clock of the shard's leader. Callers then
     * treat every expiry time as possibly in the past. The case arises if no read has returned the leader's time, and
     * this node cannot use its own clock instead because the leader is probably another node.
     */
    long latestLeaderMillis(Bytes key) {
        long reported = draft.reads.leaderMillis(key);
        return reported != 0 || unconfirmed ? Math.max(reported, wallMillis()) : Long.MAX_VALUE;
    }

    /**
     * Measures how far the clock of a shard's leader differs from this node's clock. Blocks at most once per attempt.
     *
     * <p>A key's remaining time to live must be calculated with the leader's clock, but query results include the
     * leader's time only from cluster version 3 on. In earlier versions, this method derives that time from the
     * metadata of a key that has an expiry. For example, if the leader says that the key expires at 12:00:10 and has 4
     * seconds left, the leader's clock shows 12:00:06.
     */
    void measureLeaderClock(Bytes expiringKey, long callDeadlineNanos) {
        if (leaderClockOffset.isEmpty() && !readsLeaderTime) {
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

    /**
     * Returns whether a read has found a conflict. The attempt must then be repeated, whether the transaction's code
     * returned normally or threw an exception.
     */
    boolean isConflicted() {
        return conflicted;
    }

    /**
     * Locks the keys, or does nothing if this attempt takes no locks. The result is false if this attempt must abort in
     * favor of another transaction.
     */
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
        if (unconfirmed || store.isActive(ClusterFeature.SHARD_READS) || !ReadSet.areInOneSlot(keys)) {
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
        addToSnapshot(keys, withValues, callDeadlineNanos);
        draft.readKeys.addAll(keys);
        checkNotConflicted();
    }

    /** Like {@link #read}, but the commit does not depend on the keys unless they are also read. */
    void fetchMissing(List<Bytes> keys, boolean withValues, long callDeadlineNanos) {
        addToSnapshot(keys, withValues, callDeadlineNanos);
        checkNotConflicted();
    }

    private void addToSnapshot(List<Bytes> keys, boolean withValues, long callDeadlineNanos) {
        List<Bytes> missing = new ArrayList<>();
        for (Bytes key : keys) {
            if (!draft.reads.contains(key, withValues)) {
                missing.add(key);
            }
        }
        if (!conflicted && !missing.isEmpty() && !draft.reads.tryReadLocally(store, missing, wallMillis())) {
            conflicted = !fetch(missing, withValues ? ReadSet.ALL_VALUES : 0, callDeadlineNanos);
        }
    }

    /** Returns how often a read has had to wait for a shard. */
    long fetches() {
        return fetches;
    }

    /** Returns the means to batch the reads of one call, or null if the cluster cannot read a shard with one query. */
    @Nullable
    GuessedReads guessReads(long callDeadlineNanos) {
        return store.isActive(ClusterFeature.SHARD_READS) ? new GuessedReads(this, store, callDeadlineNanos) : null;
    }

    /**
     * Ends the attempt as if it had found a conflict.
     *
     * <p>Aborting the attempt keeps a transaction from reading uncommitted writes. Several transactions can run one
     * after another in one attempt, and are committed together only at the end. A later transaction could therefore see
     * an earlier transaction's writes before they are committed. If the later transaction may see only committed data,
     * it calls this method instead of reading such a write.
     */
    void abortSharing() {
        conflicted = true;
        sharingFailed = true;
        checkNotConflicted();
    }

    /** Ends the attempt with a conflict if {@code outdated} becomes true within half of the remaining time. */
    void repeatIf(CompletableFuture<Boolean> outdated, long callDeadlineNanos) {
        CallbackBatcher.beforeBlocking();
        long startNanos = store.nanoTime();
        store.await(
                false,
                here -> Timeouts.succeedsWithin(here, Math.max(0, callDeadlineNanos - startNanos) / 2, outdated));
        readNanos += store.nanoTime() - startNanos;
        conflicted |= outdated.getNow(false);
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
     * Fetches keys into the draft's snapshot, and blocks until the keys have arrived.
     *
     * <p>Only the calling thread adds the fetched values to the draft (the transaction's uncommitted state). If that
     * thread is interrupted, values that arrive later are dropped. Late values therefore cannot change a draft that
     * another transaction may be using by then.
     */
    private boolean fetch(List<Bytes> keys, int maxValueBytes, long callDeadlineNanos) {
        CallbackBatcher.beforeBlocking();
        long startNanos = store.nanoTime();
        // The first query moves the snapshot to the present, and so confirms everything that was read locally.
        boolean confirmsLocalReads = fetches++ == 0 && store.isActive(ClusterFeature.SHARD_READS);
        boolean consistent = (locks == null || store.await(false, here -> lock(keys, key -> false)))
                && store.until(callDeadlineNanos).await(false, here -> draft.reads.read(here, keys, maxValueBytes));
        readNanos += store.nanoTime() - startNanos;
        unconfirmed &= !(consistent && confirmsLocalReads);
        return consistent;
    }

    /** Returns the total time for which bodies have waited for keys. */
    long readNanos() {
        return readNanos;
    }

    /**
     * Fetches the first entries of a key interval that lies within one partition. Blocks until the draft's snapshot
     * covers more of the interval than before.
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
        fetches++;
        conflicted = (isLocking() && !lockRange(keys))
                || !store.until(callDeadlineNanos)
                        .await(false, here -> draft.reads.readRange(here, keys, reverse, needed));
        checkNotConflicted();
    }

    /**
     * Takes a shared lock on a key interval.
     *
     * <p>Before it takes the shared lock, this method locks a special key that stands for the interval's whole
     * partition. The lock on that key makes competing transactions run one after another. With only shared locks, many
     * transactions could read the interval at once, but only one of them could then commit its writes.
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

    /**
     * Returns whether this attempt is certain to end with a commit, which will also validate any reads that are still
     * to come.
     */
    boolean validatesAllReads() {
        return unconfirmed || draft.hasWrites();
    }

    /** Returns whether the attempt needs a {@link #commit} before the results of its transactions are final. */
    boolean needsCommit() {
        return draft.hasWrites()
                || !draft.fences.isEmpty()
                || (unconfirmed && (!draft.readKeys.isEmpty() || draft.reads.hasUsedRanges()));
    }

    /**
     * Commits the draft's writes. The result is false after a conflict. The result is also false if the writes are
     * conditional on a lock (a fence) that is no longer held.
     */
    CompletableFuture<Boolean> commit() {
        if (!draft.hasWrites()
                && draft.fences.isEmpty()
                && draft.reads.isOfOneShard()
                && store.isActive(ClusterFeature.SHARD_READS)) {
            // Only the reads need to be validated, and a query can do that without a log entry.
            return Futures.guarded(() -> draft.reads.isCurrent(store.until(deadlineNanos)));
        }
        return Futures.guarded(() -> GrowthCheck.of(draft, store.until(deadlineNanos)))
                .thenCompose(growth -> growth == GrowthCheck.Verdict.CONFLICT
                        ? CompletableFuture.completedFuture(false)
                        : send(growth));
    }

    private CompletableFuture<Boolean> send(GrowthCheck.Verdict growth) {
        SlotBatches batches = draft.toBatches(store.isActive(ClusterFeature.COMPACT_WRITES));
        return coordinator
                .commit(batches, growth == GrowthCheck.Verdict.ACCEPTED)
                .thenApply(result -> {
                    boolean applied = TwoPhaseCommit.isApplied(result);
                    if (applied && locks != null) {
                        locks.committed(batches);
                    }
                    return applied;
                })
                // If a node has become full since the check, the next attempt finds out whether the data grows.
                .exceptionallyCompose(
                        failure -> growth == GrowthCheck.Verdict.NOT_NEEDED && FullNode.isFull(Futures.cause(failure))
                                ? CompletableFuture.completedFuture(false)
                                : CompletableFuture.failedFuture(failure));
    }

    /**
     * Returns true if this node's replica suggests that nobody is watching {@code key}. If an unwatched key is put
     * several times in a row, the commit needs to send only the last put, because nobody would see the earlier values.
     * The shard verifies the guess, and rejects the commit if the key does have a watch. The transaction's next attempt
     * then sends all writes.
     */
    private boolean isProbablyUnwatched(Bytes key) {
        ShardStateMachine replica = first && store.isActive(ClusterFeature.COMPACT_WRITES)
                ? store.shards().localReplica(KeySlot.of(key))
                : null;
        return replica != null && !replica.system().feeds.mayBeWatched(UnsafeBytes.array(key));
    }

    /**
     * Checks the locks on which the draft's writes are conditional (the fences), and returns the first fence whose lock
     * is certainly no longer held. The future never fails.
     */
    CompletableFuture<Optional<Fence>> firstLostFence() {
        return Fences.firstLost(store.until(deadlineNanos), draft.fences);
    }

    /** Returns whether this node knows that the maximum hold time of a fence's lock has ended. */
    boolean isOverdue(Fence fence) {
        return store.fenceDeadlines().hasPassed(fence, store.nanoTime());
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
