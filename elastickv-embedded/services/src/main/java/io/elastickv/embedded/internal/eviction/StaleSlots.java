package io.elastickv.embedded.internal.eviction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.shared.StaleEntries;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link StaleEntries} with one bit per slot, so that an outage of any length needs the same memory. A
 * repair removes all copies from a marked slot, because a cache may lose any copy. State is removed after a failed
 * background write, whose caller got no exception. After a removal that has thrown, state is removed only if its
 * version is known to be older than the failure.
 *
 * <p>A slot stays marked until a repair has succeeded that began after the slot's last failure.
 */
final class StaleSlots implements StaleEntries {
    private static final Logger LOG = LoggerFactory.getLogger(StaleSlots.class);

    /** Limits the keys of the failed puts. */
    private static final int MAX_KEY_BYTES = 1 << 20;

    private static final int BYTES_PER_KEY = 100;
    private static final int SLOTS_PER_REPAIR = 32;
    private static final int REPAIRS_AT_A_TIME = 16;
    private static final long RETRY_NANOS = 100_000_000L;

    /** The removal of the outdated entries in a range of slots. */
    private static final class Repair {
        final SlotRange slots;

        /** The slots that this repair will unmark. Guarded by the enclosing object. */
        final BitSet settles = new BitSet();

        final CompletableFuture<Boolean> result = new CompletableFuture<>();

        Repair(SlotRange slots) {
            this.slots = slots;
        }
    }

    private final Store caller;
    private final Store store;
    private final String map;
    private final String markers;
    private final Predicate<Bytes> isState;

    /** Completes when no slot is marked, and is then replaced by the next failure. */
    private volatile CompletableFuture<Boolean> settled = completedFuture(true);

    @GuardedBy("this")
    private final BitSet marked = new BitSet();

    /** The marked slots that lose their state too. */
    @GuardedBy("this")
    private final BitSet cleared = new BitSet();

    @GuardedBy("this")
    private final Map<Integer, Set<Bytes>> removedKeys = new HashMap<>();

    private final HeapAccount keyBytes =
            HeapAccount.open(HeapUse.REQUESTS, Math.min(32 << 20, HeapBudget.HEAP_BYTES / 8));

    @GuardedBy("this")
    private final FailedEvictions evictions;

    /** The digests of the values of failed puts. Most such puts follow a failed read, and would change nothing. */
    @GuardedBy("this")
    private final Map<Integer, Map<Bytes, UUID>> putValues = new HashMap<>();

    @GuardedBy("this")
    private int putBytes;

    /** The running repairs, whose ranges do not overlap. */
    @GuardedBy("this")
    private final List<Repair> running = new ArrayList<>();

    @GuardedBy("this")
    private boolean scheduled;

    StaleSlots(Store store, String map, String markers, Predicate<Bytes> isState) {
        this.caller = store;
        this.store = store.patient().evenIfFull().direct();
        this.map = map;
        this.markers = markers;
        this.isState = isState;
        this.evictions = new FailedEvictions(store, map);
    }

    @Override
    public synchronized void putFailed(Bytes key) {
        int slot = KeySlot.of(key);
        Map<Bytes, UUID> ofSlot = putValues.get(slot);
        if (ofSlot != null && ofSlot.remove(key) != null) {
            putBytes -= sizeOf(key);
        }
        mark(slot, slot + 1);
    }

    @Override
    public void putFailed(Bytes key, Bytes value) {
        UUID digest = digestOf(value);
        synchronized (this) {
            putFailed(key);
            if (putBytes + sizeOf(key) <= MAX_KEY_BYTES) {
                putValues
                        .computeIfAbsent(KeySlot.of(key), any -> new HashMap<>())
                        .put(key, digest);
                putBytes += sizeOf(key);
            }
        }
    }

    private static UUID digestOf(Bytes value) {
        return UUID.nameUUIDFromBytes(value.toByteArray());
    }

    @Override
    public synchronized void removalFailed(Bytes key) {
        int slot = KeySlot.of(key);
        if (!removesState(slot, key)) {
            if (keyBytes.tryAdd(sizeOf(key))) {
                removedKeys.computeIfAbsent(slot, any -> new HashSet<>()).add(key);
            } else {
                LOG.warn("The cache {} will be cleared, because too many background writes have failed.", map);
                clearFailed();
            }
        }
        putFailed(key);
    }

    @Override
    public synchronized void evictionFailed(Bytes key) {
        evictions.add(key);
        putFailed(key);
    }

    @Override
    public synchronized void allFailed() {
        evictions.addAll();
        // The values of the earlier puts are outdated now.
        putValues.clear();
        putBytes = 0;
        mark(0, KeySlot.COUNT);
    }

    @Override
    public synchronized void clearFailed() {
        cleared.set(0, KeySlot.COUNT);
        mark(0, KeySlot.COUNT);
    }

    static int sizeOf(Bytes key) {
        return BYTES_PER_KEY + key.length();
    }

    private synchronized void mark(int fromSlot, int toSlot) {
        if (marked.isEmpty()) {
            settled = new CompletableFuture<>();
        }
        marked.set(fromSlot, toSlot);
        for (Repair repair : running) {
            repair.settles.clear(fromSlot, toSlot);
        }
        schedule();
    }

    private synchronized void schedule() {
        if (!scheduled && !marked.isEmpty() && !store.hasEnded()) {
            scheduled = true;
            store.after(RETRY_NANOS, this::retry);
        }
    }

    private void retry() {
        synchronized (this) {
            scheduled = false;
            schedule();
        }
        startRepairs();
    }

    @Override
    public boolean isEmpty() {
        return settled.isDone();
    }

    @Override
    public boolean contains(Bytes key, Bytes value) {
        int slot = KeySlot.of(key);
        return isMarked(slot) && (removesState(slot, key) || !(isState.test(value) || isCurrent(slot, key, value)));
    }

    private boolean isOutdated(Bytes key, VersionedValue entry) {
        return contains(key, entry.value()) || isEvicted(key, entry.version());
    }

    private synchronized boolean isEvicted(Bytes key, long version) {
        return evictions.covers(key, version);
    }

    @Override
    public boolean isRemoved(Bytes key) {
        return removesState(KeySlot.of(key), key);
    }

    private boolean isCurrent(int slot, Bytes key, Bytes value) {
        UUID wanted;
        synchronized (this) {
            wanted = putValues.getOrDefault(slot, Map.of()).get(key);
        }
        return wanted != null && wanted.equals(digestOf(value));
    }

    private boolean isMarked(int slot) {
        if (isEmpty()) {
            return false;
        }
        synchronized (this) {
            return marked.get(slot);
        }
    }

    private synchronized boolean removesState(int slot, Bytes key) {
        return cleared.get(slot) || removedKeys.getOrDefault(slot, Set.of()).contains(key);
    }

    @Override
    public void repair(Bytes key) {
        if (!isEmpty() && isMarked(KeySlot.of(key))) {
            caller.await(false, here -> repairInTime(KeySlot.of(key), here));
        }
    }

    @Override
    public CompletableFuture<Boolean> repairAsync(Bytes key) {
        return isMarked(KeySlot.of(key)) ? repairInTime(KeySlot.of(key), caller) : completedFuture(true);
    }

    private CompletableFuture<Boolean> repairInTime(int slot, Store by) {
        if (store.outages().of(slot).stops(true)) {
            return CompletableFuture.failedFuture(store.outages().refusal(slot));
        }
        return Timeouts.succeedsWithin(store, by.timeout().toNanos(), repairSlot(slot))
                .thenApplyAsync(
                        succeeded -> {
                            if (!succeeded) {
                                throw new UnavailableException("The call was not applied, because the cache " + map
                                        + " could not remove outdated entries first. Try again when the cluster is"
                                        + " available.");
                            }
                            return true;
                        },
                        by::callback);
    }

    private CompletableFuture<Boolean> repairSlot(int slot) {
        Repair own;
        synchronized (this) {
            if (!marked.get(slot)) {
                return completedFuture(true);
            }
            Repair other = repairOf(slot);
            if (other != null) {
                return other.settles.get(slot) ? other.result : other.result.thenCompose(done -> repairSlot(slot));
            }
            own = register(slot, slot);
        }
        run(own);
        return own.result;
    }

    @GuardedBy("this")
    private @Nullable Repair repairOf(int slot) {
        for (Repair repair : running) {
            if (repair.slots.first() <= slot && slot <= repair.slots.last()) {
                return repair;
            }
        }
        return null;
    }

    @GuardedBy("this")
    private Repair register(int first, int last) {
        Repair repair = new Repair(new SlotRange(first, last));
        repair.settles.set(first, last + 1);
        repair.settles.and(marked);
        running.add(repair);
        return repair;
    }

    private void startRepairs() {
        List<Repair> started = new ArrayList<>();
        for (SlotRange shard : store.shards().byOwner(0, KeySlot.COUNT - 1)) {
            if (!store.hasEnded() && !store.outages().of(shard.first()).stops(true)) {
                registerRepairs(shard, started);
            }
        }
        started.forEach(this::run);
    }

    private synchronized void registerRepairs(SlotRange shard, List<Repair> started) {
        int first = marked.nextSetBit(shard.first());
        while (first >= 0 && first <= shard.last() && running.size() < REPAIRS_AT_A_TIME) {
            Repair repair = repairOf(first);
            if (repair == null) {
                int last = Math.min(shard.last(), first + SLOTS_PER_REPAIR - 1);
                for (Repair other : running) {
                    last = other.slots.first() > first ? Math.min(last, other.slots.first() - 1) : last;
                }
                repair = register(first, marked.previousSetBit(last));
                started.add(repair);
            }
            first = marked.nextSetBit(repair.slots.last() + 1);
        }
    }

    private void run(Repair repair) {
        SlotSweep sweep = new SlotSweep(store, repair.slots);
        // An earlier put may still be uncommitted in the log. The first write makes such a put visible to the sweep.
        // The markers go before the entries, so that a running load cannot store an outdated value afterwards.
        Futures.consume(
                Futures.guarded(() -> store.write(repair.slots.first(), new Command.AdvanceTime(0), 0))
                        .thenCompose(written -> sweep.delete(markers, (key, value) -> isMarked(KeySlot.of(key))))
                        .thenCompose(cancelled -> sweep.delete(map, this::isOutdated)),
                swept -> {
                    settle(repair);
                    repair.result.complete(true);
                    startRepairs();
                },
                failure -> {
                    LOG.debug("Outdated entries of {} could not be removed yet.", map, failure);
                    synchronized (this) {
                        running.remove(repair);
                    }
                    repair.result.completeExceptionally(failure);
                });
    }

    private synchronized void settle(Repair repair) {
        running.remove(repair);
        marked.andNot(repair.settles);
        cleared.andNot(repair.settles);
        for (int slot : repair.settles.stream().toArray()) {
            for (Bytes key : removedKeys.getOrDefault(slot, Set.of())) {
                keyBytes.add(-sizeOf(key));
            }
            removedKeys.remove(slot);
            for (Bytes key : putValues.getOrDefault(slot, Map.of()).keySet()) {
                putBytes -= sizeOf(key);
            }
            putValues.remove(slot);
            evictions.forget(slot);
        }
        if (marked.isEmpty()) {
            evictions.forgetClears();
            settled.complete(true);
        }
    }

    @Override
    public void finish(long nanos) {
        if (!isEmpty() && !store.hasEnded() && !store.outages().any()) {
            try {
                caller.await(false, here -> Timeouts.succeedsWithin(store, Math.max(0, nanos), settled));
            } catch (UnavailableException interrupted) {
                LOG.debug("The wait for the removals from {} was interrupted.", map, interrupted);
            }
        }
        if (!isEmpty()) {
            synchronized (this) {
                // A cache that is opened later knows nothing of these removals, which could delete its new state.
                cleared.clear();
                removedKeys.clear();
                keyBytes.set(0);
            }
            LOG.warn(
                    "The cache {} is closed before it could remove the entries whose changes have failed. Those"
                            + " entries may stay outdated, so clear the cache when the cluster is available.",
                    map);
        }
    }
}
