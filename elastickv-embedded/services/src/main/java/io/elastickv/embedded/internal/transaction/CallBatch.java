package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.Fence;
import io.elastickv.api.FenceLostException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transaction.commit.KeyLocks;
import io.elastickv.embedded.internal.transaction.draft.ConflictHistory;
import io.elastickv.embedded.internal.transaction.draft.Draft;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls at the head of a queue together in one {@link TransactionAttempt}. The batch has three steps, which
 * run on different threads but never concurrently:
 *
 * <ul>
 *   <li>Lock and fetch the keys of the calls.
 *   <li>Run the code (the body) of each call in turn, on one shared set of uncommitted writes.
 *   <li>Commit all writes together.
 * </ul>
 */
final class CallBatch {

    /**
     * A batch takes no further calls once it has reached one of these limits. The limits bound the time that the
     * batch's first call waits for the commit.
     */
    static final int MAX_CALLS = 256;

    private static final long MAX_BYTES = 256 << 10;
    private static final long MAX_BYTES_WITH_OVERWRITTEN = 2 << 20;
    private static final long MAX_RESULT_BYTES = 2 << 20;
    private static final long MAX_RUNNING_NANOS = 20_000_000L;

    /**
     * The longest time that a transaction's code may take if the transaction is to be batched automatically. A
     * transaction that does not name its keys in advance normally runs alone. After conflicts, it can be batched with
     * other calls that use the same keys, but those calls must then wait while its code runs. A transaction is
     * therefore batched automatically only if its last run took less than this time and used at most
     * {@link #MAX_LEARNED_KEYS} keys.
     */
    private static final long MAX_SHARED_BODY_NANOS = 5_000_000L;

    private static final int MAX_LEARNED_KEYS = 64;

    final CallQueue queue;

    private final CallExecutor executor;
    private final Store store;
    private final ContendedKeys contended;
    private final ConflictHistory history;

    /** The calls that were waiting when the batch started. */
    private final List<QueuedCall<?>> expected;

    final Set<Bytes> declaredKeys = new LinkedHashSet<>();
    private final List<QueuedCall<?>> calls = new ArrayList<>();
    private final QueuedCall.Kind kind;
    private final int maxCalls;
    private final long beganNanos;
    private final long deadlineNanos;
    private final TransactionAttempt attempt;
    /** The bytes that this batch has added to {@link PrefetchedValues}. */
    private final AtomicLong heldBytes = new AtomicLong();

    private long resultBytes;
    private long runningUntilNanos;

    /**
     * The running time of the transaction's code, excluding the time spent on reads. Meaningful only if the batch
     * consists of one transaction.
     */
    private long bodyNanos;

    /**
     * The call whose code is running or about to run. The thread that clears this reference is responsible for
     * continuing the batch.
     */
    private final AtomicReference<@Nullable QueuedCall<?>> running = new AtomicReference<>();

    CallBatch(
            CallExecutor executor,
            CallQueue queue,
            ConflictHistory history,
            List<QueuedCall<?>> expected,
            int maxCalls) {
        this.executor = executor;
        this.store = executor.store.failingFast(
                expected.get(0).failsFast && expected.stream().allMatch(call -> call.failsFast));
        this.contended = executor.contended;
        this.queue = queue;
        this.history = history;
        this.expected = expected;
        this.maxCalls = maxCalls;
        this.kind = expected.get(0).kind;
        this.beganNanos = store.nanoTime();
        long latest = expected.get(0).deadlineNanos;
        for (QueuedCall<?> call : expected) {
            declaredKeys.addAll(call.keys);
            latest = call.deadlineNanos - latest > 0 ? call.deadlineNanos : latest;
        }
        this.deadlineNanos = latest;
        this.attempt = new TransactionAttempt(
                store.continuing(expected.get(0).startNanos()),
                executor.coordinators,
                history,
                deadlineNanos,
                locking());
    }

    private KeyLocks.@Nullable Purpose locking() {
        boolean wanted = history.needsLocks() || (kind.isShared() && contended.containsAny(declaredKeys, beganNanos));
        if (!wanted || !store.isActive(ClusterFeature.TRANSACTIONS)) {
            return null;
        }
        return kind == QueuedCall.Kind.SNAPSHOT ? KeyLocks.Purpose.READ : KeyLocks.Purpose.UPDATE;
    }

    void start() {
        Set<Bytes> toRead = new LinkedHashSet<>(declaredKeys);
        toRead.addAll(history.readKeys());
        Set<Bytes> toLock = new LinkedHashSet<>(toRead);
        toLock.addAll(history.writtenKeys());
        boolean local = kind == QueuedCall.Kind.SHARED_AT_LEADER
                && history.conflicts() == 0
                && !attempt.isLocking()
                && expected.stream().noneMatch(QueuedCall::hasLearnedKeys);
        CompletableFuture<Boolean> fetched = Futures.guarded(() -> attempt.lock(toLock, history::isOnlyRead))
                .thenCompose(
                        locked -> locked ? attempt.prefetch(toRead, local) : CompletableFuture.completedFuture(false));
        Futures.consume(
                fetched,
                consistent -> {
                    if (consistent && !holdValues()) {
                        long pauseNanos = executor.prefetched.postpone();
                        store.after(pauseNanos, executor.prefetched::resumed);
                        retry(history, pauseNanos);
                    } else if (consistent) {
                        runningUntilNanos = store.nanoTime() + MAX_RUNNING_NANOS;
                        runCalls(null);
                    } else {
                        retryAfterConflict(false);
                    }
                },
                failure -> fail(expected, failure));
    }

    /** Only internal calls are counted, because the application's code could hold its values for a long time. */
    private boolean holdValues() {
        long bytes = 0;
        for (Bytes key : expected.get(0).internal ? declaredKeys : Set.<Bytes>of()) {
            StoredValue entry = attempt.draft.reads.fetchedEntry(key);
            bytes += entry == null ? 0 : HeapLimits.ofArray(entry.value().length);
        }
        if (bytes <= PrefetchedValues.SMALL_BYTES) {
            return true;
        }
        boolean held = executor.prefetched.tryHold(bytes);
        heldBytes.set(held ? bytes : 0);
        return held;
    }

    private void releaseValues() {
        long bytes = heldBytes.getAndSet(0);
        if (bytes > 0) {
            executor.prefetched.release(bytes);
        }
    }

    /**
     * @param current the executor of the call on whose thread this method is running, or null if the method is running
     *     on any other thread
     */
    private void runCalls(@Nullable Executor current) {
        while (!attempt.isConflicted()) {
            QueuedCall<?> call = hasRoom() ? executor.takeNext(queue, this::mustSkip, this::isPreparedFor) : null;
            if (call == null) {
                commit();
                return;
            }
            calls.add(call);
            call.batch = this;
            running.set(call);
            if (call.answer.isDone()) {
                callEnded(call);
                return;
            }
            if (!call.executor.equals(current)) {
                call.executor.execute(() -> {
                    if (run(call)) {
                        runCalls(call.executor);
                    }
                });
                return;
            }
            if (!run(call)) {
                return;
            }
        }
        if (attempt.hasSharingFailed()) {
            executor.runSingly(queue, calls.size());
        }
        retryAfterConflict(false);
    }

    private boolean hasRoom() {
        Draft draft = attempt.draft;
        return calls.isEmpty()
                || (calls.size() < maxCalls
                        && draft.committedBytes() < MAX_BYTES
                        && draft.bytes() < MAX_BYTES_WITH_OVERWRITTEN
                        && resultBytes < MAX_RESULT_BYTES
                        && draft.readKeys.size() < Transaction.MAX_KEYS
                        && !draft.hasImminentExpiry()
                        && store.nanoTime() - runningUntilNanos < 0);
    }

    /**
     * Returns whether a call may join this batch after the batch has started. All of these conditions must hold:
     *
     * <ul>
     *   <li>The batch has already fetched the call's keys.
     *   <li>The batch does not fail at once in an outage, unless the call does so too.
     *   <li>The batch's deadline is not much earlier than the call's deadline.
     *   <li>The call must not return outdated values. A call that was already waiting when the batch started is safe,
     *       because the batch fetched its values after the call arrived. A later call is safe only if the batch is
     *       certain to end with a commit. The commit checks that the fetched values are still current.
     * </ul>
     */
    private boolean isPreparedFor(QueuedCall<?> call) {
        return (call.arrival <= expected.get(expected.size() - 1).arrival || attempt.validatesAllReads())
                && call.deadlineNanos - deadlineNanos <= call.timeoutNanos / 10
                && (call.failsFast || !store.failsFast())
                && declaredKeys.containsAll(call.keys);
    }

    /**
     * Returns whether this batch must leave a call in the queue for a later batch. The calls behind the skipped call
     * may still join this batch.
     */
    private boolean mustSkip(QueuedCall<?> call) {
        return call.hasLearnedKeys()
                && (!expected.contains(call) || call.keys.stream().anyMatch(attempt.draft.writtenKeys()::contains));
    }

    /** Runs the application's code for a call. Returns false if the batch was abandoned while the code was running. */
    private boolean run(QueuedCall<?> call) {
        if (running.get() == call) {
            long startNanos = store.nanoTime();
            call.run(attempt);
            resultBytes += call.resultBytes();
            bodyNanos = store.nanoTime() - startNanos - attempt.readNanos();
        }
        return running.compareAndSet(call, null);
    }

    /**
     * Reports that one of this batch's calls has ended, for example by a timeout. If that call's code is still running,
     * the code may never return, or may keep changing the batch's uncommitted writes. In that case the batch is
     * abandoned, and its other calls start again in a new attempt.
     */
    void callEnded(QueuedCall<?> call) {
        if (running.compareAndSet(call, null)) {
            retry(history, 0);
        }
    }

    private void commit() {
        if (!attempt.needsCommit()) {
            confirm();
        } else if (shouldHaveLocked()) {
            retryOrShare(history.after(attempt.draft, true, true), 0);
        } else if (!calls.stream().allMatch(QueuedCall::beginCommit)) {
            retry(history, 0);
        } else {
            Futures.consume(
                    executor.commit(attempt, calls),
                    applied -> concludeCommit(applied),
                    failure -> fail(calls, failure));
        }
    }

    private boolean shouldHaveLocked() {
        Draft draft = attempt.draft;
        return !attempt.isLocking()
                && !draft.readKeys.isEmpty()
                && store.isActive(ClusterFeature.TRANSACTIONS)
                && contended.containsAny(draft.writtenKeys(), store.nanoTime());
    }

    private void concludeCommit(boolean applied) {
        if (applied) {
            confirm();
            return;
        }
        calls.forEach(QueuedCall::commitRefused);
        attempt.close();
        Futures.consume(
                attempt.firstLostFence(),
                lost -> lost.ifPresentOrElse(this::retryWithout, () -> retryAfterConflict(true)),
                failure -> retryAfterConflict(true));
    }

    private void retryWithout(Fence lost) {
        // The commit was rejected because a call had made its writes conditional on a lock that is no longer held. If
        // calls A and B both required that lock, fail only A, the earlier call, and run the rest of the batch again. B
        // may have required the lock only because of something that A wrote. A's writes are now discarded, so B may
        // succeed on its next run.
        calls.stream()
                .filter(call -> call.fences().contains(lost))
                .findFirst()
                .ifPresent(call -> call.fail(new FenceLostException(lost)));
        retry(history, 0);
    }

    private void confirm() {
        releaseValues();
        // Release the locks before answering. A call may wait for a map's eviction next, and the locks must not block
        // that eviction.
        attempt.close();
        if (attempt.hadToWait() || (hasLearnedKeys() && executor.hasWaitingCalls(queue))) {
            contended.waited(attempt.draft.writtenKeys(), history.id(), store.nanoTime());
        }
        executor.batchSucceeded(this, calls, store.nanoTime() - beganNanos);
    }

    boolean hasLearnedKeys() {
        return calls.stream().anyMatch(QueuedCall::hasLearnedKeys);
    }

    private void retryAfterConflict(boolean complete) {
        executor.countConflicts(Math.max(1, calls.size()));
        ConflictHistory next = history.after(attempt.draft, complete, false);
        if (kind != QueuedCall.Kind.SNAPSHOT) {
            long nowNanos = store.nanoTime();
            Set<Bytes> keys = next.writtenKeys().isEmpty() ? declaredKeys : next.writtenKeys();
            contended.conflicted(keys, history.id(), nowNanos);
            next = history.after(attempt.draft, complete, contended.containsAny(keys, nowNanos));
        }
        // If the next attempt is the first one that takes locks, skip the backoff pause. That attempt will wait for its
        // locks in the leader's queue anyway.
        boolean queuesAtLeader = next.needsLocks() && !attempt.isLocking();
        retryOrShare(next, queuesAtLeader ? 0 : store.scheduler().backoffNanos(history.conflicts()));
    }

    private void retryOrShare(ConflictHistory next, long pauseNanos) {
        Set<Bytes> keys = next.writtenKeys();
        boolean shares = kind == QueuedCall.Kind.ALONE
                && next.mustLock()
                && calls.size() == 1
                && bodyNanos < MAX_SHARED_BODY_NANOS
                // Batch this transaction with others only if it writes every key that it reads. Batching puts all
                // transactions with a common key into one queue. If they only read that key, they would wait for each
                // other although they do not conflict.
                && keys.containsAll(next.readKeys())
                && keys.size() <= MAX_LEARNED_KEYS
                && !attempt.draft.reads.hasUsedRanges();
        if (shares) {
            attempt.close();
            calls.get(0).commitRefused();
            executor.share(calls.get(0), List.copyOf(keys));
        } else {
            retry(next, pauseNanos);
        }
    }

    private void retry(ConflictHistory next, long pauseNanos) {
        releaseValues();
        attempt.close();
        calls.forEach(QueuedCall::commitRefused);
        executor.batchFailed(this, calls, next, pauseNanos);
    }

    private void fail(List<QueuedCall<?>> affected, Throwable failure) {
        boolean rejected = failure instanceof OverloadedException || failure instanceof InvalidRequestException;
        if (rejected && affected.size() > 1) {
            // The rejection may be due to just one call, so run each call separately. For example, a full node rejects
            // puts but must still accept deletes.
            executor.runSingly(queue, affected.size());
        } else {
            affected.forEach(call -> call.fail(failure));
        }
        // Retry without fetching the keys that the failed calls used. Those keys may have caused the failure, and the
        // remaining calls may not need them.
        retry(history.withoutKeys(), 0);
    }
}
