package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Fence;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.SlotBatch;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionResult;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the transactions of a node until they get through. Thread-safe. */
public final class Transactions implements Store.AcrossSlots {
    /** After so many an attempt locks what it reads, or writers could spoil all of them. */
    private static final int OPTIMISTIC_ATTEMPTS = 3;

    /** One conflict may be chance. */
    private static final int ATTEMPTS_OUT_OF_TURN = 2;

    private final Coordinators coordinators;
    private final KeyTurns turns = new KeyTurns();

    public Transactions(Coordinators coordinators) {
        this.coordinators = coordinators;
    }

    @Override
    public <T extends @Nullable Object> T transact(Store store, Function<Transaction, T> body) {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        try {
            return untilCommitted(store, body, end);
        } finally {
            end.complete(true);
        }
    }

    private <T extends @Nullable Object> T untilCommitted(
            Store store, Function<Transaction, T> body, CompletableFuture<Boolean> end) {
        long deadlineNanos = store.deadlineNanos();
        long beganMillis = coordinators.nowMillis();
        for (int number = 0; ; number++) {
            Coordinator coordinator = coordinators.begin(store, beganMillis, deadlineNanos);
            KeyLocks locks = new KeyLocks(store, coordinator, deadlineNanos);
            TransactionAttempt attempt = new TransactionAttempt(
                    new ReadSet(store, deadlineNanos, locking(number, locks, KeyLocks.Purpose.UPDATE)));
            try (locks) {
                T result = body.apply(attempt);
                if (!attempt.isSpoilt() && commits(store, attempt, coordinator, locks, deadlineNanos)) {
                    return result;
                }
            } catch (RuntimeException e) {
                if (!attempt.isSpoilt()) {
                    throw e;
                }
            } finally {
                attempt.end();
            }
            if (number + 1 == ATTEMPTS_OUT_OF_TURN) {
                awaitTurn(store, turns.take(attempt.keys(), end), deadlineNanos);
            }
            backOff(store, number, deadlineNanos);
        }
    }

    /** For half of its time at most, as the one before may be slow. */
    private static void awaitTurn(Store store, CompletableFuture<List<Boolean>> turn, long deadlineNanos) {
        Runnable cancel = store.direct().after((deadlineNanos - System.nanoTime()) / 2, () -> turn.complete(List.of()));
        store.await(false, here -> turn);
        cancel.run();
    }

    private static ReadSet.@Nullable Locking locking(int attempt, KeyLocks locks, KeyLocks.Purpose purpose) {
        return attempt < OPTIMISTIC_ATTEMPTS ? null : keys -> locks.lock(keys, purpose);
    }

    private static void backOff(Store store, int attempt, long deadlineNanos) {
        store.await(false, here -> here.backOff(attempt, deadlineNanos));
    }

    private static boolean commits(
            Store store, TransactionAttempt attempt, Coordinator coordinator, KeyLocks locks, long deadlineNanos) {
        SlotBatches batches = attempt.toBatches();
        if (batches == null || TwoPhaseCommit.isApplied(store.await(true, here -> coordinator.commit(batches)))) {
            locks.close(); // its locks must not hold up the eviction that it may wait for
            attempt.committed(store, deadlineNanos);
            return true;
        }
        for (Fence fence : attempt.fences()) {
            SlotBatches check = new SlotBatches();
            check.require(fence);
            if (store.await(
                    false,
                    here -> coordinator
                            .commit(check)
                            .handle((result, failure) -> failure == null && !TwoPhaseCommit.isApplied(result)))) {
                throw ApiMapping.invalid("fencing token " + fence.token() + " of " + fence.name()
                        + " is not held any more; acquire a new grant before writing");
            }
        }
        return false;
    }

    @Override
    public CompletableFuture<BatchResult> executeFenced(Store store, Batch batch) {
        return untilDecided(store, SlotBatches.of(batch), coordinators.nowMillis(), 0, store.deadlineNanos())
                .thenApply(SlotBatch::result)
                .whenCompleteAsync((result, failure) -> {}, store::callback);
    }

    private CompletableFuture<CommandResult> untilDecided(
            Store store, SlotBatches batches, long beganMillis, int attempt, long deadlineNanos) {
        return coordinators
                .begin(store, beganMillis, deadlineNanos)
                .commit(batches)
                .thenCompose(result ->
                        result instanceof CommandResult.Blocked || result instanceof TransactionResult.Decided
                                ? store.backOff(attempt, deadlineNanos)
                                        .thenCompose(over ->
                                                untilDecided(store, batches, beganMillis, attempt + 1, deadlineNanos))
                                : CompletableFuture.completedFuture(result));
    }

    @Override
    public Map<Bytes, VersionedValue> snapshot(Store store, Collection<Bytes> keys) {
        TransactionAttempt.checkSize(
                keys.size(), keys.stream().mapToLong(Bytes::length).sum());
        keys.forEach(ApiMapping::checkKey);
        long deadlineNanos = store.deadlineNanos();
        long beganMillis = coordinators.nowMillis();
        for (int attempt = 0; ; attempt++) {
            try (KeyLocks locks =
                    new KeyLocks(store, coordinators.begin(store, beganMillis, deadlineNanos), deadlineNanos)) {
                ReadSet reads = new ReadSet(store, deadlineNanos, locking(attempt, locks, KeyLocks.Purpose.READ));
                if (reads.read(keys)) {
                    Map<Bytes, VersionedValue> values = new LinkedHashMap<>();
                    keys.forEach(key -> reads.value(key).ifPresent(value -> values.put(key, value)));
                    return Collections.unmodifiableMap(values);
                }
            }
            backOff(store, attempt, deadlineNanos);
        }
    }
}
