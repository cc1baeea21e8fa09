package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Fence;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.ApiMapping;
import io.elastickv.embedded.internal.routing.SlotBatch;
import io.elastickv.embedded.internal.routing.Store;
import io.elastickv.embedded.internal.system.SystemState;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Runs the transactions of a node until they get through, and settles those that others have left. Thread-safe. */
public final class Transactions implements Store.AcrossSlots {
    /** From the first prepare to the commit; others need not wait for that, they abort. */
    private static final long COMMIT_WINDOW_MILLIS = 60_000;

    /** After so many a snapshot locks its keys. */
    private static final int OPTIMISTIC_ATTEMPTS = 2;

    private final LongSupplier wallMillis;

    /** How far a shard's time was seen to be ahead of this node's clock. */
    private final AtomicLong aheadMillis = new AtomicLong();

    private final SecureRandom random = new SecureRandom();

    public Transactions(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    @Override
    public <T extends @Nullable Object> T transact(Store store, Function<Transaction, T> body) {
        long deadlineNanos = store.deadlineNanos();
        long beganMillis = wallMillis.getAsLong();
        for (int number = 0; ; number++) {
            TransactionAttempt attempt = new TransactionAttempt(new ReadSet(store, deadlineNanos, false));
            try {
                T result = body.apply(attempt);
                if (!attempt.isSpoilt() && commits(store, attempt, beganMillis, deadlineNanos)) {
                    return result;
                }
            } catch (RuntimeException e) {
                if (!attempt.isSpoilt()) {
                    throw e;
                }
            } finally {
                attempt.end();
            }
            backOff(store, number, deadlineNanos);
        }
    }

    private static void backOff(Store store, int attempt, long deadlineNanos) {
        store.await(false, here -> here.backOff(attempt, deadlineNanos));
    }

    private boolean commits(Store store, TransactionAttempt attempt, long beganMillis, long deadlineNanos) {
        SlotBatches batches = attempt.toBatches();
        if (batches == null
                || TwoPhaseCommit.isApplied(
                        store.await(true, here -> commit(here, batches, beganMillis, deadlineNanos)))) {
            attempt.committed();
            return true;
        }
        for (Fence fence : attempt.fences()) {
            SlotBatches check = new SlotBatches();
            check.require(fence);
            if (store.await(
                    false,
                    here -> commit(here, check, beganMillis, deadlineNanos)
                            .handle((result, failure) -> failure == null && !TwoPhaseCommit.isApplied(result)))) {
                throw ApiMapping.invalid("token " + fence.token() + " of " + fence.name() + " is not held any more");
            }
        }
        return false;
    }

    private TransactionId newId(long beganMillis, int primarySlot) {
        return new TransactionId(
                beganMillis,
                random.nextLong(),
                primarySlot,
                wallMillis.getAsLong() + aheadMillis.get() + COMMIT_WINDOW_MILLIS);
    }

    private CompletableFuture<CommandResult> commit(
            Store store, SlotBatches batches, long beganMillis, long deadlineNanos) {
        Map<Integer, Command.AtomicBatch> others = new HashMap<>(batches.bySlot);
        Command.AtomicBatch primary = Objects.requireNonNull(others.remove(batches.primarySlot()));
        return new TwoPhaseCommit(store, newId(beganMillis, batches.primarySlot()), others, deadlineNanos)
                .run(primary)
                .thenApply(result -> {
                    if (result instanceof CommandResult.Decided late) {
                        aheadMillis.accumulateAndGet(late.millis() - wallMillis.getAsLong(), Math::max);
                    }
                    return result;
                });
    }

    @Override
    public CompletableFuture<BatchResult> executeFenced(Store store, Batch batch) {
        SlotBatches batches = new SlotBatches();
        if (!batch.actions().isEmpty() || !batch.requirements().isEmpty()) {
            SlotBatch own = SlotBatch.of(batch);
            batches.bySlot.put(own.slot(), own.command());
        }
        batch.fences().forEach(batches::require);
        return untilDecided(store, batches, wallMillis.getAsLong(), 0, store.deadlineNanos())
                .thenApply(SlotBatch::result)
                .whenCompleteAsync((result, failure) -> {}, store::callback);
    }

    private CompletableFuture<CommandResult> untilDecided(
            Store store, SlotBatches batches, long beganMillis, int attempt, long deadlineNanos) {
        return commit(store, batches, beganMillis, deadlineNanos)
                .thenCompose(result ->
                        result instanceof CommandResult.Blocked || result instanceof CommandResult.Decided
                                ? store.backOff(attempt, deadlineNanos)
                                        .thenCompose(over ->
                                                untilDecided(store, batches, beganMillis, attempt + 1, deadlineNanos))
                                : CompletableFuture.completedFuture(result));
    }

    @Override
    public Map<Bytes, VersionedValue> snapshot(Store store, Collection<Bytes> keys) {
        TransactionAttempt.checkSize(
                keys.size(), keys.stream().mapToLong(Bytes::length).sum());
        SlotBatches locks = new SlotBatches();
        keys.forEach(key -> locks.require(ApiMapping.checkKey(key), Precondition.ALWAYS));
        long deadlineNanos = store.deadlineNanos();
        long beganMillis = wallMillis.getAsLong();
        for (int attempt = 0; ; attempt++) {
            ReadSet reads = new ReadSet(store, deadlineNanos, attempt >= OPTIMISTIC_ATTEMPTS);
            if (attempt < OPTIMISTIC_ATTEMPTS
                    ? reads.read(keys)
                    : whileLocked(
                            store,
                            new TwoPhaseCommit(
                                    store, newId(beganMillis, locks.primarySlot()), locks.bySlot, deadlineNanos),
                            () -> reads.read(keys))) {
                Map<Bytes, VersionedValue> values = new LinkedHashMap<>();
                keys.forEach(key -> reads.value(key).ifPresent(value -> values.put(key, value)));
                return Collections.unmodifiableMap(values);
            }
            backOff(store, attempt, deadlineNanos);
        }
    }

    /** The locks only keep writers away; the read still checks itself, so it does not matter if they are lost. */
    private static boolean whileLocked(Store store, TwoPhaseCommit locks, BooleanSupplier read) {
        try {
            return store.await(false, here -> locks.prepare()).isEmpty() && read.getAsBoolean();
        } finally {
            Futures.ignore(locks.abort(), "unlocking a snapshot");
        }
    }

    /**
     * Finishes the transactions in a shard whose clients have not. For its leader, on the apply thread, every now and
     * then.
     */
    public static void settle(Store store, SystemState shard, long nowMillis) {
        Store direct = store.direct();
        shard.decisions
                .overdue(nowMillis)
                .forEach(commit -> Futures.ignore(
                        TwoPhaseCommit.finishCommit(direct, commit.id(), commit.slots()), "finishing a commit"));
        shard.intents
                .all(nowMillis)
                .filter(Blocker::overdue)
                .forEach(intent -> Futures.ignore(resolve(direct, intent), "resolving a transaction"));
    }

    private static CompletableFuture<?> resolve(Store store, Blocker intent) {
        return store.write(new TransactionCommand.Resolve(intent.transaction(), true))
                .thenCompose(answer -> TwoPhaseCommit.finish(
                        store,
                        intent.transaction(),
                        List.of(intent.slot()),
                        ((CommandResult.Decided) answer).committed()));
    }
}
