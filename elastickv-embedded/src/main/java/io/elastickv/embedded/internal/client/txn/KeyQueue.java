package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The calls on one key, in rounds: each reads the value, runs those that wait, and writes on the condition that the key
 * has not changed. So it is right on any node. Thread-safe.
 */
final class KeyQueue {
    /** After so many that were spoilt a round locks the key, or the node that leads it would always win. */
    private static final int OPTIMISTIC_ROUNDS = 3;

    private final Store store;
    private final Coordinators coordinators;
    private final Bytes key;
    private final ReadConsistency firstRead;
    private final BooleanSupplier endIfEmpty;
    private final Deque<KeyCall<?>> waiting = new ConcurrentLinkedDeque<>();
    private final AtomicLong lastDeadlineNanos = new AtomicLong(System.nanoTime());

    // Of the round that is under way.
    private int spoiltRounds;
    private long beganMillis;
    private long lastRoundNanos;

    /** The number of calls that must still be written one at a time because their shared batch was rejected. */
    private int singleCalls;

    /** @param endIfEmpty sees to it that no more calls are added if none waits, and tells whether it has */
    KeyQueue(Store store, Coordinators coordinators, Bytes key, ReadConsistency firstRead, BooleanSupplier endIfEmpty) {
        this.store = store;
        this.coordinators = coordinators;
        this.key = key;
        this.firstRead = firstRead;
        this.endIfEmpty = endIfEmpty;
    }

    void add(KeyCall<?> call) {
        lastDeadlineNanos.updateAndGet(last -> call.deadlineNanos - last > 0 ? call.deadlineNanos : last);
        waiting.add(call);
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    void beginRound() {
        long beganNanos = System.nanoTime();
        long deadlineNanos = lastDeadlineNanos.get();
        if (spoiltRounds == 0) {
            beganMillis = coordinators.nowMillis();
        }
        Round round = new Round(this::next, singleCalls > 0);
        singleCalls = Math.max(0, singleCalls - 1);
        CompletableFuture<Boolean> written =
                spoiltRounds < OPTIMISTIC_ROUNDS ? attempt(round, this::write) : attemptLocked(round, deadlineNanos);
        Futures.consume(
                written,
                applied -> {
                    lastRoundNanos = System.nanoTime() - beganNanos;
                    conclude(round.calls, applied);
                },
                failure -> fail(round.calls, deadlineNanos, failure));
    }

    private Optional<KeyCall<?>> next() {
        for (KeyCall<?> call = waiting.poll(); call != null; call = waiting.poll()) {
            if (!call.answer.isDone() && call.hasTimeFor(lastRoundNanos)) {
                return Optional.of(call);
            }
            call.fail(new OverloadedException(
                    "the function did not run in time because other"
                            + " functions were queued for the same key; retry later",
                    Duration.ofMillis(50)));
        }
        return Optional.empty();
    }

    private AsyncKeyValueStore inTime() {
        return store.until(lastDeadlineNanos.get()).async();
    }

    private CompletableFuture<Boolean> attempt(Round round, Function<Batch, CompletableFuture<Boolean>> write) {
        return inTime().get(key, spoiltRounds == 0 ? firstRead : ReadConsistency.linearizable())
                .thenCompose(found -> round.run(new Draft(key, found)))
                .thenCompose(
                        batch -> !round.calls.isEmpty() && round.calls.stream().allMatch(KeyCall::beginWrite)
                                ? write.apply(batch)
                                : CompletableFuture.completedFuture(round.calls.isEmpty()));
    }

    private CompletableFuture<Boolean> write(Batch batch) {
        return inTime().execute(batch).thenApply(BatchResult::applied);
    }

    private CompletableFuture<Boolean> attemptLocked(Round round, long deadlineNanos) {
        Coordinator coordinator = coordinators.begin(store, beganMillis, deadlineNanos);
        Function<Batch, CompletableFuture<Boolean>> commit =
                batch -> coordinator.commit(SlotBatches.of(batch)).thenApply(TwoPhaseCommit::isApplied);
        KeyLocks locks = new KeyLocks(store, coordinator, deadlineNanos);
        return locks.lock(List.of(key), KeyLocks.Purpose.UPDATE)
                .exceptionally(failure -> false)
                .thenCompose(locked -> attempt(round, locked ? commit : this::write))
                .whenComplete((applied, failure) -> locks.close());
    }

    private void conclude(List<KeyCall<?>> calls, boolean applied) {
        spoiltRounds = applied ? 0 : spoiltRounds + 1;
        if (applied) {
            calls.forEach(KeyCall::confirm);
        } else {
            requeue(calls);
        }
        // Those that were answered together are likely to come back during the next read.
        if (calls.size() > 1 || !endIfEmpty.getAsBoolean()) {
            beginRound();
        }
    }

    /** Calls that have more time than the round had go on waiting. */
    private void fail(List<KeyCall<?>> calls, long deadlineNanos, Throwable failure) {
        if (calls.size() > 1 && Futures.cause(failure) instanceof OverloadedException) {
            // A full node rejects a batch that stores a value, but calls that only delete or read must succeed.
            singleCalls = calls.size();
            requeue(calls);
            store.after(0, this::beginRound);
            return;
        }
        List<KeyCall<?>> failed = new ArrayList<>(calls);
        if (calls.isEmpty()) {
            waiting.removeIf(call -> call.deadlineNanos - deadlineNanos <= 0 && failed.add(call));
        }
        failed.forEach(call -> call.fail(failure));
        if (!endIfEmpty.getAsBoolean()) {
            store.after(0, this::beginRound);
        }
    }

    private void requeue(List<KeyCall<?>> calls) {
        for (int i = calls.size() - 1; i >= 0; i--) {
            calls.get(i).writeRefused();
            waiting.addFirst(calls.get(i));
        }
    }
}
