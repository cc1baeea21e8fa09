package io.elastickv.embedded.internal.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.index.IndexProtocol.Status;
import io.elastickv.embedded.internal.shard.AppliedState;
import io.elastickv.embedded.internal.shard.MapChanges;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Makes an {@link IndexTable} follow one replica. A build, a split, a merge and a snapshot are all handled as stale
 * slots, which are compared with the store. Only the worker may call the methods that concern a turn.
 */
final class ReplicaIndex {

    private static final int KEYS_PER_READ = 64;

    /** A turn reads at least this many stale keys and slots, before new changes and other replicas have their turn. */
    private static final int STEPS_PER_TURN = 512;

    private static final int AVERAGED_CHANGES = 16;

    private record Waiter(long sequence, CompletableFuture<Status> outcome) {}

    final IndexTable table;
    final MapChanges.Subscription changes;
    private final ShardStateMachine machine;
    private final byte[] prefix;
    private final Deque<MapChanges.Change> work = new ArrayDeque<>();
    private final Deque<MapChanges.StaleRange> staleRanges = new ArrayDeque<>();
    private final BitSet staleSlots = new BitSet();

    /** The slots that have been reported as stale, but may be empty in both the store and the table. */
    private final BitSet reportedSlots = new BitSet();

    private final StoredBytes.Account whileBuilding = StoredBytes.INDEX_BUILDS.open();
    private final StoredBytes.Account whenBuilt = StoredBytes.HEAP.open();
    private final StoredBytes.Account expectedGrowth = StoredBytes.INDEX_BACKLOGS.open();

    /** The approximate number of changes that the worker has not applied yet. */
    private final AtomicLong backlog = new AtomicLong();

    /** The table's recent growth per change. Written by the worker only. */
    private volatile double bytesPerChange;

    private final AtomicReference<byte @Nullable []> lastFailedKey = new AtomicReference<>();
    private volatile boolean retrying;
    private long takenSequence;
    private int stepsLeft;
    private volatile long appliedSequence;
    private volatile boolean closed;

    @GuardedBy("this")
    private final List<Waiter> waiters = new ArrayList<>();

    ReplicaIndex(ShardStateMachine machine, byte[] prefix, AtomicLong freeBacklogBytes, Runnable wake) {
        this.machine = machine;
        this.prefix = prefix;
        this.table = new IndexTable(prefix);
        this.changes = machine.mapChanges().subscribe(prefix, freeBacklogBytes, () -> {
            reportExpectedGrowth(backlog.incrementAndGet());
            wake.run();
        });
    }

    /** Tells the heap's budget how much the table will grow, so that a lagging index does not take the reserve. */
    private void reportExpectedGrowth(long changeCount) {
        long bytes = (long) (Math.max(0, bytesPerChange) * (double) Math.max(0, changeCount));
        // Many changes may concern the same keys, so the table is assumed to double at most.
        expectedGrowth.set(closed || !isBuilt() ? 0 : Math.min(bytes, table.bytes()));
    }

    boolean isBuilt() {
        return appliedSequence > 0;
    }

    boolean isClosed() {
        return closed;
    }

    /** Completes the future when the table includes all changes that the replica has applied until now. */
    void awaitChanges(CompletableFuture<Status> outcome) {
        long sequence = changes.sequence();
        if (appliedSequence >= sequence && !closed) {
            outcome.complete(Status.ANSWERED);
            return;
        }
        synchronized (this) {
            waiters.add(new Waiter(sequence, outcome));
        }
        if (appliedSequence >= sequence || closed) {
            releaseWaiters();
        }
    }

    /** Completes the waiters whose changes are applied, and forgets the waiters that have given up. */
    void releaseWaiters() {
        List<Waiter> released = new ArrayList<>();
        synchronized (this) {
            waiters.removeIf(waiter ->
                    (closed || waiter.sequence <= appliedSequence || waiter.outcome.isDone()) && released.add(waiter));
        }
        released.forEach(waiter -> waiter.outcome.complete(closed ? Status.BEHIND : Status.ANSWERED));
    }

    /** Computes the terms of an entry again, because a failure may have been temporary. */
    void retry(byte[] storeKey) {
        retrying = true;
        changes.add(new MapChanges.StaleKey(KeySlot.of(storeKey), storeKey), storeKey.length);
    }

    /** Retries one failed entry. A success makes the worker retry the others. */
    void retryOne() {
        byte[] key = lastFailedKey.getAndSet(null);
        if (key != null) {
            retry(key);
        }
    }

    /** Reports the table's size to the node's memory limit. */
    synchronized void countMemory() {
        long bytes = closed ? 0 : table.bytes();
        whileBuilding.add((isBuilt() ? 0 : bytes) - whileBuilding.bytes());
        whenBuilt.add((isBuilt() ? bytes : 0) - whenBuilt.bytes());
    }

    /** Takes the new changes, and keeps only the last write of each key. */
    void beginTurn() {
        List<MapChanges.Change> taken = new ArrayList<>(work);
        work.clear();
        takenSequence = changes.drainTo(taken, reportedSlots);
        // The stable sort keeps the order within a slot, and lets the worker visit the table's pages in order.
        taken.sort(Comparator.comparingInt(MapChanges.Change::slot));
        Set<ByteKey> replaced = new HashSet<>(2 * taken.size());
        for (int i = taken.size() - 1; i >= 0; i--) {
            MapChanges.Change change = taken.get(i);
            byte[] key = change instanceof MapChanges.Written written
                    ? written.key()
                    : change instanceof MapChanges.StaleKey stale ? stale.key() : null;
            if (key == null || replaced.add(new ByteKey(key))) {
                work.addFirst(change);
            }
        }
        stepsLeft = STEPS_PER_TURN + work.size();
    }

    /** Returns the next entry whose terms are needed, or null at the end of the turn. */
    MapChanges.@Nullable Written next() {
        while (!closed && (!work.isEmpty() || (stepsLeft > 0 && hasStaleKeys()))) {
            MapChanges.Change change = work.poll();
            if (change == null && !reportedSlots.isEmpty()) {
                skipEmptySlots();
            } else if (change == null) {
                listStaleKeys();
            } else if (change instanceof MapChanges.StaleRange range) {
                staleRanges.add(range);
            } else if (change instanceof MapChanges.ExpirySet expiry) {
                byte[] key = Rows.rest(expiry.key(), prefix.length);
                table.put(expiry.slot(), key, table.get(key).terms(), expiry.expiresAtMillis());
            } else if (change instanceof MapChanges.StaleKey stale) {
                Optional<StoredValue> found = read(stale.slot(), reader -> reader.get(stale.key()));
                if (found.isPresent()) {
                    return new MapChanges.Written(
                            stale.slot(),
                            stale.key(),
                            found.get().value(),
                            found.get().expiresAtMillis());
                }
                table.put(stale.slot(), Rows.rest(stale.key(), prefix.length), Terms.NONE, 0);
            } else if (machine.state().owned.contains(change.slot())) {
                // A merge writes to slots that the shard does not own yet. Those slots become stale later.
                return (MapChanges.Written) change;
            }
        }
        return null;
    }

    void put(MapChanges.Written entry, Terms terms) {
        long failures = table.failures.size();
        long before = table.bytes();
        table.put(entry.slot(), Rows.rest(entry.key(), prefix.length), terms, entry.expiresAtMillis());
        double mean = bytesPerChange;
        bytesPerChange = mean + ((double) (table.bytes() - before) - mean) / AVERAGED_CHANGES;
        if (isBuilt()) {
            reportExpectedGrowth(backlog.decrementAndGet());
        }
        if (terms.failed()) {
            lastFailedKey.set(entry.key());
        } else if (retrying && table.failures.size() < failures) {
            retrying = false;
            TableSearch.visit(table.failures, KeyInterval.ALL, false, key -> {
                staleSlots.set(KeySlot.of(Rows.concat(prefix, key)));
                return true;
            });
        }
    }

    /** Returns whether another turn is needed. */
    boolean endTurn() {
        if (closed || hasStaleKeys()) {
            return !closed;
        }
        appliedSequence = takenSequence;
        backlog.set(changes.sequence() - takenSequence);
        reportExpectedGrowth(backlog.get());
        countMemory();
        releaseWaiters();
        return false;
    }

    private boolean hasStaleKeys() {
        return !staleRanges.isEmpty() || !staleSlots.isEmpty() || !reportedSlots.isEmpty();
    }

    /**
     * Keeps only the reported slots in which the store or the table has keys. A key that arrives in another slot later
     * is noted as a change. The table must include the earlier changes, whose keys the store may have lost since.
     */
    private void skipEmptySlots() {
        staleSlots.or(machine.read(this::reportedSlotsInStore));
        staleSlots.or(reportedSlotsWithKeys(0, KeySlot.COUNT - 1, table::nextSlot));
        reportedSlots.clear();
    }

    private BitSet reportedSlotsInStore(AppliedState state) {
        ShardStore store = state.store;
        BitSet found = new BitSet();
        for (SlotRange range : state.owned.ranges()) {
            found.or(reportedSlotsWithKeys(range.first(), range.last(), slot -> store.nextSlot(slot, prefix)));
            store.checkKept(range.last());
        }
        return found;
    }

    private BitSet reportedSlotsWithKeys(int first, int last, IntUnaryOperator nextSlotWithKeys) {
        BitSet found = new BitSet();
        for (int slot = reportedSlots.nextSetBit(first); slot >= 0 && slot <= last; ) {
            int occupied = nextSlotWithKeys.applyAsInt(slot);
            if (occupied > last) {
                break;
            }
            found.set(occupied, reportedSlots.get(occupied));
            slot = reportedSlots.nextSetBit(occupied + 1);
        }
        return found;
    }

    /** Queues the first keys of a stale range that are in the store or in the table. */
    private void listStaleKeys() {
        MapChanges.StaleRange range = staleRanges.isEmpty() ? takeStaleSlot() : staleRanges.remove();
        int slot = range.slot();
        NavigableSet<byte[]> keys = new TreeSet<>(KeyInterval.order(false));
        read(slot, reader -> reader.keys(range.keys(), false, KEYS_PER_READ)).ifPresent(keys::addAll);
        keys.addAll(table.storeKeys(slot, range.keys(), KEYS_PER_READ));
        while (keys.size() > KEYS_PER_READ) {
            keys.pollLast();
        }
        if (keys.size() == KEYS_PER_READ) {
            staleRanges.addFirst(new MapChanges.StaleRange(slot, range.keys().after(keys.last())));
        }
        keys.forEach(key -> work.add(new MapChanges.StaleKey(slot, key)));
        stepsLeft -= 1 + keys.size();
    }

    private MapChanges.StaleRange takeStaleSlot() {
        int slot = staleSlots.length() - 1;
        staleSlots.clear(slot);
        return new MapChanges.StaleRange(slot, KeyInterval.withPrefix(prefix));
    }

    private <T> Optional<T> read(int slot, Function<SlotReader, @Nullable T> read) {
        return machine.read(state -> {
            ShardStore store = state.store;
            return state.owned.contains(slot)
                    ? store.read(slot, reader -> Optional.ofNullable(read.apply(reader)))
                    : Optional.empty();
        });
    }

    void close() {
        // Queries must notice the end before the sequence stops growing.
        closed = true;
        changes.cancel();
        reportExpectedGrowth(0);
        countMemory();
        releaseWaiters();
    }
}
