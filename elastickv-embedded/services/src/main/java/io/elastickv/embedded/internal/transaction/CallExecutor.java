package io.elastickv.embedded.internal.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.BatchTrigger;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.transaction.commit.Coordinators;
import io.elastickv.embedded.internal.transaction.draft.ConflictHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the transactions and functions of a node (ADR 0047). A call can declare in advance which keys it uses.
 *
 * <p>Calls that declare a common key wait in one {@link CallQueue} and run in arrival order. Several such calls are
 * committed together, so they do not invalidate each other's reads.
 *
 * <p>Calls that declare no common key run independently. A slow call therefore delays only the calls that need the same
 * keys.
 *
 * <p>Every commit checks that the data that was read is still unchanged. The results are therefore correct no matter
 * which node runs a call, and no matter who else writes the same keys. Thread-safe.
 */
public final class CallExecutor {

    private static final int CALL_OVERHEAD_BYTES = 1024;

    /** A batch waits for more calls for at most this time, and for at most the duration of the previous batch. */
    private static final long MAX_GATHERING_NANOS = 5_000_000L;

    final Store store;
    final Coordinators coordinators;
    final ContendedKeys contended = new ContendedKeys();
    final PrefetchedValues prefetched = new PrefetchedValues();

    private final HeapAccount pendingBytes = HeapAccount.open(HeapUse.REQUESTS, MemoryLimits.HERE.forwardedBytes());

    /**
     * The total size of the writes that are being committed. Includes the commits that wait because the node has too
     * many requests in flight.
     */
    private final HeapAccount committingBytes = HeapAccount.open(HeapUse.REQUESTS, MemoryLimits.HERE.pendingBytes());

    private final LongAdder completedCalls = new LongAdder();
    private final LongAdder conflictedCalls = new LongAdder();

    /**
     * Blocking callers take this lock before the lock of this object. A burst of thousands of threads then waits here,
     * and the event loops, which also need this object's lock, do not have to wait behind those threads.
     */
    private final Object callerGate = new Object();

    @GuardedBy("this")
    private final CallQueues queues = new CallQueues();

    @GuardedBy("this")
    private long arrivals;

    public CallExecutor(Store store, Coordinators coordinators) {
        this.store = store.direct().patient();
        this.coordinators = coordinators;
    }

    /** Returns the number of calls whose code has run to its end without a conflict. */
    public long completedCalls() {
        return completedCalls.sum();
    }

    /** Returns how often a call's attempt was discarded because of concurrent writes. */
    public long conflicts() {
        return conflictedCalls.sum();
    }

    void countConflicts(int calls) {
        conflictedCalls.add(calls);
    }

    /** Returns whether an unanswered call on this node has declared one of the keys. */
    @SuppressWarnings("GuardedBy") // isInUse only reads a concurrent map.
    public boolean isBusy(List<Bytes> keys) {
        return keys.stream().anyMatch(queues::isInUse);
    }

    /** Returns whether calls on this node or on other nodes are competing for one of the keys. */
    public boolean isContended(List<Bytes> keys) {
        return isBusy(keys) || contended.containsAny(keys, store.nanoTime());
    }

    /**
     * Runs a transaction's code, and runs the code again after each conflict until one run takes effect. The writes may
     * be committed together with those of other calls on the same keys.
     *
     * @param caller supplies the timeout
     * @param threads runs the body
     * @param blocking whether a thread waits for the result, in which case the call is not refused on a busy node
     * @return a future that completes on any thread, including an event loop. The caller must cancel the future if
     *     {@code threads} stops running tasks.
     */
    public <T extends @Nullable Object> CompletableFuture<T> call(
            Store caller, List<Bytes> keys, Function<Transaction, T> body, Executor threads, boolean blocking) {
        return submitWithTimer(
                new QueuedCall<>(QueuedCall.Kind.SHARED, keys, body::apply, threads, caller, blocking), 0);
    }

    /**
     * Like {@link #call}, for a registered function, which normally runs on the leader of its keys.
     *
     * @param id identifies the call if it may be sent more than once, and is null otherwise
     * @param argumentBytes the size of the argument that the body keeps in memory
     * @param internal whether the higher limits of internal calls apply
     */
    public CompletableFuture<CallResult> callFunction(
            Store caller,
            List<Bytes> keys,
            @Nullable CallId id,
            Function<Transaction, Bytes> body,
            int argumentBytes,
            boolean internal,
            Executor threads,
            boolean blocking) {
        List<Bytes> declared = keys;
        Function<DraftTransaction, CallResult> run =
                transaction -> new CallResult(CallResult.Status.RETURNED, body.apply(transaction), false);
        if (id != null) {
            ResultRecord record = new ResultRecord(id, KeySlot.of(keys.get(0)));
            declared = Stream.concat(keys.stream(), Stream.of(record.key)).toList();
            run = transaction -> record.runOnce(transaction, body);
        }
        QueuedCall<CallResult> call =
                new QueuedCall<>(QueuedCall.Kind.SHARED_AT_LEADER, declared, run, threads, caller, blocking);
        call.internal = internal;
        return submitWithTimer(call, argumentBytes);
    }

    /**
     * Deletes stored function results that the calling node no longer needs for retries. The calling node numbers its
     * calls, and has finished those with a number below {@link CallId#endedBelow}. This method removes the results of
     * those calls from the {@link ResultRecord} that belongs to {@code id}.
     *
     * @return a future that completes on any thread, with whether there were such results
     */
    public CompletableFuture<Boolean> trimResults(Store caller, int slot, CallId id, Executor threads) {
        ResultRecord record = new ResultRecord(id, slot);
        return submitWithTimer(
                new QueuedCall<>(QueuedCall.Kind.SHARED, List.of(record.key), record::trim, threads, caller, false), 0);
    }

    /**
     * Queues a call and starts a timer. The timer fails the call at the deadline, even if the call's code is still
     * running.
     */
    <T extends @Nullable Object> CompletableFuture<T> submitWithTimer(QueuedCall<T> call, int argumentBytes) {
        if (!call.blocking && pendingBytes.isExceeded()) {
            return CompletableFuture.failedFuture(tooManyCalls());
        }
        long bytes = (long) CALL_OVERHEAD_BYTES
                + argumentBytes
                + call.keys.stream().mapToLong(Bytes::length).sum();
        pendingBytes.add(bytes);
        Runnable cancelTimer = expireAtDeadline(call);
        return submit(call, () -> {
            cancelTimer.run();
            pendingBytes.add(-bytes);
        });
    }

    private Runnable expireAtDeadline(QueuedCall<?> call) {
        return store.after(
                call.deadlineNanos - store.nanoTime(),
                () -> call.expire(store.hasEnded() ? "the node is closed" : call.whyTimedOut()));
    }

    private static OverloadedException tooManyCalls() {
        return new OverloadedException(
                "too many function calls and transactions are waiting on this node; retry later",
                Duration.ofMillis(10));
    }

    /**
     * Commits the attempt in which the given calls have run. If the node has too many requests in flight, the commit
     * waits.
     *
     * <p>The writes of waiting asynchronous calls could fill the heap. Once these writes exceed a limit, asynchronous
     * calls are therefore rejected, like any other asynchronous write on an overloaded node.
     */
    CompletableFuture<Boolean> commit(TransactionAttempt attempt, List<QueuedCall<?>> calls) {
        long bytes = attempt.draft.committedBytes();
        if (committingBytes.isExceeded() && calls.stream().noneMatch(call -> call.blocking)) {
            return CompletableFuture.failedFuture(tooManyCalls());
        }
        committingBytes.add(bytes);
        return attempt.commit().whenComplete((applied, failure) -> committingBytes.add(-bytes));
    }

    /** @param onEnd runs when the call has been answered or cancelled */
    <T extends @Nullable Object> CompletableFuture<T> submit(QueuedCall<T> call, Runnable onEnd) {
        Runnable start;
        synchronized (call.blocking ? callerGate : this) {
            start = enqueue(call);
        }
        Runnable ended = () -> {
            onEnd.run();
            remove(call);
            CallBatch batch = call.batch;
            // Clear call.batch to avoid a memory leak. If application code never returns, all calls in that code's
            // batch stay reachable. If those calls still referred to later batches through this field, the later
            // batches would stay reachable too.
            call.batch = null;
            if (batch != null) {
                batch.callEnded(call);
            }
        };
        Futures.consume(call.answer, answer -> ended.run(), failure -> ended.run());
        start.run();
        return call.answer;
    }

    /**
     * Lets a transaction that has had conflicts be committed together with the other calls that use the same keys.
     * Calls with a common key wait in one queue and run in turn, so they do not conflict with each other. This
     * transaction could not join a queue at first, because it did not name its keys in advance. Its failed attempts
     * have now revealed the keys, so this method adds it to their queue.
     */
    void share(QueuedCall<?> call, List<Bytes> keys) {
        Runnable start;
        synchronized (this) {
            if (call.answer.isDone()) {
                return;
            }
            call.kind = QueuedCall.Kind.SHARED;
            call.keys = keys;
            start = enqueue(call);
        }
        // From now on the call waits for other bodies, so it needs a timer.
        Runnable cancelTimer = expireAtDeadline(call);
        Futures.consume(call.answer, answer -> cancelTimer.run(), failure -> cancelTimer.run());
        start.run();
    }

    /**
     * Adds a call to its queue. Returns an action that starts a batch if necessary. The caller must run that action
     * after releasing this object's lock.
     */
    private synchronized Runnable enqueue(QueuedCall<?> call) {
        CallQueue existing = queues.mergeQueuesOf(claimedKeys(call));
        CallQueue queue = existing != null ? existing : new CallQueue(newHistory());
        queues.retain(claimedKeys(call), queue);
        call.queue = queue;
        call.arrival = ++arrivals;
        queue.waiting.put(call.arrival, call);
        if (queue.runningBatches == 0) {
            queue.runningBatches++;
            return () -> startBatch(queue);
        }
        BatchTrigger gathering = queue.gathering;
        if (gathering == null) {
            call.contended = true;
        }
        return gathering != null && gathering.countArrival() ? gathering::fire : () -> {};
    }

    private static List<Bytes> claimedKeys(QueuedCall<?> call) {
        return call.kind.isShared() ? call.keys : List.of();
    }

    @GuardedBy("this")
    private ConflictHistory newHistory() {
        return ConflictHistory.empty(++arrivals, coordinators.nowMillis());
    }

    private synchronized void remove(QueuedCall<?> call) {
        Objects.requireNonNull(call.queue).current().waiting.remove(call.arrival);
        queues.release(claimedKeys(call));
    }

    /** Starts the next batch of a queue. The caller has counted the batch in {@link CallQueue#runningBatches}. */
    private void startBatch(CallQueue original) {
        List<QueuedCall<?>> late = new ArrayList<>();
        CallBatch batch = null;
        int conflicts;
        synchronized (this) {
            CallQueue queue = original.current();
            conflicts = queue.history.conflicts();
            int maxCalls = queue.singleCalls > 0 ? 1 : CallBatch.MAX_CALLS;
            // If queues were merged, the batch that ends last starts the next batch.
            List<QueuedCall<?>> expected = queue.runningBatches > 1 ? List.of() : firstCalls(queue, maxCalls, late);
            if (expected.isEmpty()) {
                queue.runningBatches--;
            } else {
                queue.singleCalls = Math.max(0, queue.singleCalls - 1);
                batch = new CallBatch(this, queue, queue.history, expected, maxCalls);
            }
        }
        late.forEach(call -> call.fail(tooLate(call, conflicts)));
        if (batch != null) {
            batch.start();
        }
    }

    /**
     * Returns the calls for the next batch. Calls that are too close to their deadline are moved to {@code late}
     * instead.
     */
    private List<QueuedCall<?>> firstCalls(CallQueue queue, int maxCalls, List<QueuedCall<?>> late) {
        List<QueuedCall<?>> first = new ArrayList<>();
        Set<Bytes> keys = new HashSet<>();
        long nowNanos = store.nanoTime();
        Iterator<QueuedCall<?>> waiting = queue.waiting.values().iterator();
        int skipped = 0;
        while (waiting.hasNext() && first.size() + skipped < maxCalls && keys.size() < Transaction.MAX_KEYS) {
            QueuedCall<?> call = waiting.next();
            if (!call.hasTimeFor(queue.lastBatchNanos, nowNanos)) {
                late.add(call);
                waiting.remove();
            } else if (call.hasLearnedKeys() && call.keys.stream().anyMatch(keys::contains)) {
                skipped++;
            } else {
                first.add(call);
                keys.addAll(call.keys);
            }
        }
        return first;
    }

    private static ElastickvException tooLate(QueuedCall<?> call, int conflicts) {
        if (!call.kind.isShared() && conflicts == 0) {
            return new UnavailableException(
                    "the operation timed out before it could start; use withTimeout to allow more time");
        }
        String reason = conflicts == 0
                ? "the " + call.noun() + " did not run in time because other calls were queued for the same keys"
                : "the operation conflicted with concurrent writes to its keys in all " + conflicts + " attempts";
        return new OverloadedException(reason + "; retry later", Duration.ofMillis(50));
    }

    /**
     * Takes the next call for a batch from the queue. The method looks at the first call that does not match
     * {@code skipped}. If that call matches {@code acceptable}, the method removes and returns the call. In all other
     * cases the method returns null.
     */
    synchronized @Nullable QueuedCall<?> takeNext(
            CallQueue queue, Predicate<QueuedCall<?>> skipped, Predicate<QueuedCall<?>> acceptable) {
        NavigableMap<Long, QueuedCall<?>> waiting = queue.current().waiting;
        Iterator<QueuedCall<?>> calls = waiting.values().iterator();
        for (int seen = 0; seen < CallBatch.MAX_CALLS && calls.hasNext(); seen++) {
            QueuedCall<?> call = calls.next();
            if (!skipped.test(call)) {
                return acceptable.test(call) ? waiting.remove(call.arrival) : null;
            }
        }
        return null;
    }

    synchronized boolean hasWaitingCalls(CallQueue queue) {
        return !queue.current().waiting.isEmpty();
    }

    synchronized void runSingly(CallQueue queue, int calls) {
        queue.current().singleCalls = calls;
    }

    /**
     * Answers the calls of a batch and starts the next batch. The next batch may first wait briefly for more calls (see
     * {@link BatchTrigger}).
     */
    void batchSucceeded(CallBatch batch, List<QueuedCall<?>> calls, long batchNanos) {
        BatchTrigger gathering = null;
        synchronized (this) {
            CallQueue queue = batch.queue.current();
            queue.history = newHistory();
            queue.lastBatchNanos = batchNanos;
            if (!batch.hasLearnedKeys() && queue.decideToGather(calls.size())) {
                gathering = gather(queue, batch.declaredKeys, calls.size());
            }
        }
        if (gathering != null) {
            gathering.fireWithin(Math.min(batchNanos, MAX_GATHERING_NANOS));
        }
        completedCalls.add(calls.size());
        calls.forEach(call -> call.confirm(store));
        if (gathering == null) {
            startBatch(batch.queue);
        }
    }

    /**
     * Makes the next batch of a queue wait for more calls. The answered callers will probably call again with the same
     * keys. Those keys stay assigned to the queue during the wait, so that the new calls find the queue.
     */
    @GuardedBy("this")
    @SuppressWarnings("GuardedBy") // The trigger calls its function with the lock held.
    private BatchTrigger gather(CallQueue queue, Collection<Bytes> keys, int expectedCalls) {
        queues.retain(keys, queue);
        queue.gathering = new BatchTrigger(this, store::after, fired -> {
            queue.current().gatheringEnded(fired, expectedCalls);
            queues.release(keys);
            return () -> startBatch(queue);
        });
        return queue.gathering.expect(expectedCalls);
    }

    /** Returns the batch's unanswered calls to their places in the queue, and starts another batch after a pause. */
    void batchFailed(CallBatch batch, List<QueuedCall<?>> calls, ConflictHistory history, long pauseNanos) {
        synchronized (this) {
            CallQueue queue = batch.queue.current();
            queue.history = history;
            calls.stream().filter(call -> !call.answer.isDone()).forEach(call -> queue.waiting.put(call.arrival, call));
        }
        if (pauseNanos == 0) {
            startBatch(batch.queue);
        } else {
            CallQueue queue = batch.queue; // The timer must not keep the values of the batch on the heap.
            store.after(pauseNanos, () -> startBatch(queue));
        }
    }
}
