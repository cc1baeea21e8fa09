package io.elastickv.embedded.internal.transaction.commit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.KeyLockCalls;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transaction.draft.SlotBatches;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The locks that one attempt of a transaction takes before it reads. The locks only keep writers away. Reads and the
 * commit still validate the keys, so a lost lock costs at most a retry.
 *
 * <p>The way of locking depends on the cluster version. From version 3 on, the shards' leaders keep the locks in
 * memory, and the locks expire after less than two seconds (ADR 0042). Version 2 has no such locks, but the prepare
 * phase of a two-phase commit also locks keys. In version 2, this class therefore runs a prepare phase, and later
 * aborts it to unlock the keys.
 *
 * <p>A call of {@link #lock} must not start until the previous call has completed.
 */
public final class KeyLocks implements AutoCloseable {

    /** The reason for locking a key. Neither kind of lock delays a plain read. */
    public enum Purpose {
        READ,
        /** The attempt may write the key, so other attempts that lock the key must wait. */
        UPDATE
    }

    private record Lock(Bytes key, Purpose purpose) {}

    /** A release that takes longer is pointless, because the locks lapse. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(2);

    private final Store store;
    private final Coordinator coordinator;
    private final long deadlineNanos;
    private final Map<Bytes, Purpose> requested = new HashMap<>();
    private volatile boolean contended;

    // When the node closes, another thread may release the locks while the attempt is still using them.

    /** The slot ranges of the shards in which the attempt may hold locks, by first slot. */
    @GuardedBy("this")
    private final NavigableMap<Integer, SlotRange> shards = new TreeMap<>();

    @GuardedBy("this")
    private final List<TwoPhaseCommit> intents = new ArrayList<>();

    @GuardedBy("this")
    private @Nullable Runnable cancelOnClose;

    @GuardedBy("this")
    private boolean closed;

    public KeyLocks(Store store, Coordinator coordinator, long deadlineNanos) {
        this.store = store.direct();
        this.coordinator = coordinator;
        this.deadlineNanos = deadlineNanos;
    }

    /**
     * Locks keys until the attempt commits or {@link #close} is called.
     *
     * <p>When a transaction attempt first calls this method, the method visits the shards one after another, and waits
     * in each shard until the keys are free. In later calls, the attempt already holds locks, so waiting could cause a
     * deadlock. A later call may therefore have to give up instead of waiting.
     *
     * @param isOnlyRead selects the keys that are locked for {@link Purpose#READ}
     * @return a future that completes on an event loop, with false if the attempt must yield to another transaction
     */
    public CompletableFuture<Boolean> lock(Collection<Bytes> keys, Predicate<Bytes> isOnlyRead) {
        NavigableMap<Integer, List<Lock>> bySlot = new TreeMap<>();
        for (Bytes key : keys) {
            Purpose purpose = isOnlyRead.test(key) ? Purpose.READ : Purpose.UPDATE;
            Purpose before = requested.get(key);
            if (before != purpose && before != Purpose.UPDATE) {
                requested.put(key, purpose);
                bySlot.computeIfAbsent(KeySlot.of(key), slot -> new ArrayList<>())
                        .add(new Lock(key, purpose));
            }
        }
        CompletableFuture<Boolean> granted = CompletableFuture.completedFuture(true);
        if (bySlot.isEmpty()) {
            return granted;
        }
        if (!store.isActive(ClusterFeature.WAIT_QUEUES)) {
            return lockWithIntents(flatten(bySlot));
        }
        for (SlotRange shard : store.shards().byOwner(0, KeySlot.COUNT - 1)) {
            List<Lock> inShard = flatten(bySlot.subMap(shard.first(), true, shard.last(), true));
            if (!inShard.isEmpty()) {
                granted = granted.thenCompose(
                        soFar -> soFar ? acquire(shard, inShard) : CompletableFuture.completedFuture(false));
            }
        }
        return granted;
    }

    private static List<Lock> flatten(Map<Integer, List<Lock>> bySlot) {
        return bySlot.values().stream().flatMap(List::stream).toList();
    }

    private static List<byte[]> keysFor(Purpose purpose, List<Lock> locks) {
        return locks.stream()
                .filter(lock -> lock.purpose == purpose)
                .map(lock -> UnsafeBytes.array(lock.key))
                .toList();
    }

    private CompletableFuture<Boolean> acquire(SlotRange shard, List<Lock> locks) {
        boolean inOrder;
        synchronized (this) {
            if (closed) {
                return CompletableFuture.completedFuture(false);
            }
            inOrder = shards.isEmpty() || shards.lastEntry().getValue().last() < shard.first();
            shards.put(shard.first(), shard);
            releaseWhenNodeCloses();
        }
        KeyLockQuery request = new KeyLockQuery.Acquire(
                KeySlot.of(locks.get(0).key),
                coordinator.lockOwner(),
                keysFor(Purpose.READ, locks),
                keysFor(Purpose.UPDATE, locks),
                inOrder,
                coordinator.ageMillis());
        return KeyLockCalls.send(store.until(deadlineNanos), request).thenApply(answer -> {
            if (answer.contended()) {
                contended = true;
            }
            return answer.granted();
        });
    }

    private CompletableFuture<Boolean> lockWithIntents(List<Lock> locks) {
        SlotBatches batches = new SlotBatches();
        keysFor(Purpose.UPDATE, locks).forEach(key -> batches.add(new Command.Get(key)));
        keysFor(Purpose.READ, locks).forEach(key -> batches.require(key, Precondition.ALWAYS));
        TwoPhaseCommit part = coordinator.newLockingPart(batches);
        synchronized (this) {
            if (closed) {
                return CompletableFuture.completedFuture(false);
            }
            intents.add(part);
            releaseWhenNodeCloses();
        }
        return part.prepare().thenApply(Optional::isEmpty);
    }

    @GuardedBy("this")
    private void releaseWhenNodeCloses() {
        if (cancelOnClose == null) {
            cancelOnClose = coordinator.onClose(this::release);
        }
    }

    /** Returns whether another request was using one of the keys when this attempt asked for its lock. */
    public boolean hadToWait() {
        return contended;
    }

    /** Notes that the attempt has committed the batches, which has released the locks in the batches' shards. */
    public synchronized void committed(SlotBatches batches) {
        if (shards.isEmpty()) {
            return;
        }
        for (Part part : batches.parts()) {
            Map.Entry<Integer, SlotRange> shard = shards.floorEntry(part.slot());
            if (shard != null && part.slot() <= shard.getValue().last()) {
                shards.remove(shard.getKey());
            }
        }
    }

    /** Releases the locks without waiting, and stops a call of {@link #lock} that is in progress. Idempotent. */
    @Override
    public void close() {
        Futures.ignore(release(), "unlocking");
    }

    private CompletableFuture<?> release() {
        List<Supplier<CompletableFuture<?>>> releases = new ArrayList<>();
        synchronized (this) {
            closed = true;
            if (cancelOnClose != null) {
                cancelOnClose.run();
                cancelOnClose = null;
            }
            for (int slot : shards.keySet()) {
                KeyLockQuery request = new KeyLockQuery.Release(slot, coordinator.lockOwner());
                releases.add(() -> KeyLockCalls.send(store.withTimeout(RELEASE_TIMEOUT), request));
            }
            intents.forEach(part -> releases.add(part::abort));
            shards.clear();
            intents.clear();
        }
        return CompletableFuture.allOf(releases.stream().map(Supplier::get).toArray(CompletableFuture<?>[]::new));
    }
}
