package io.elastickv.embedded.internal.servicestate;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.Footprint.Access;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The intents of a shard, and the locks that the intents hold on keys and key ranges. An intent stores the conditions
 * and pending writes that a transaction has prepared in one slot.
 *
 * <p>Any thread may look up the transaction that blocks a key or a range. All other methods must be called on the apply
 * thread.
 *
 * <p>A query must pass the current time when it asks whether a key is blocked, because the answer depends on whether
 * the key has expired. If a transaction has read a key and holds a shared lock on it, other readers must not see the
 * key expire before that transaction has finished. The time to pass is the query's own read time or the latest
 * timestamp in the shard's log, whichever is later.
 */
public final class Intents {
    private record KeyLock(Intent intent, Access access) {}

    private record RangeLock(Intent intent, Footprint.Range range) {}

    /** The transactions that have intents in this shard. */
    public final PreparedTransactions transactions = new PreparedTransactions();

    private final SystemEntries entries;
    private final TreeMap<ByteKey, Intent> intents = new TreeMap<>();
    private final List<Consumer<Intent>> removalListeners = new ArrayList<>();
    private Consumer<byte[]> writeLockListener = key -> {};

    /** The locks in key order. The lists are replaced, never changed. */
    private final NavigableMap<ByteKey, List<KeyLock>> keyLocks =
            new ConcurrentSkipListMap<>(Comparator.comparing(key -> key.bytes, KeyInterval.order(false)));

    /** The range locks by slot. The lists are replaced, never changed. */
    private final Map<Integer, List<RangeLock>> rangeLocks = new ConcurrentHashMap<>();

    public Intents(SystemEntries entries) {
        this.entries = entries;
        entries.keys(ReservedKeys.INTENT).forEach(key -> lock(key, entries.get(key, Intent::read)));
    }

    private static byte[] keyOf(TransactionId id, int slot) {
        return ReservedKeys.system(ReservedKeys.INTENT, slot, ByteWriter.encode(id));
    }

    /**
     * Registers a listener that is notified when a prepared transaction (an intent) ends in a slot. The listener runs
     * while a command is being applied. By then, the intent's writes have been applied or discarded, and its locks have
     * been released.
     *
     * <p>A split, a merge or a snapshot replaces this object, and the new object has no listeners.
     */
    public void onRemoved(Consumer<Intent> listener) {
        removalListeners.add(listener);
    }

    /**
     * Registers a listener that is notified when a transaction no longer needs a distributed lock to stay with its
     * holder. A transaction can be conditional on a lock ("commit only if I still hold lock L"), and L cannot change
     * hands while that transaction is prepared. When the transaction commits or aborts in L's slot, the listener
     * receives the key of L.
     */
    void onFenceReleased(Consumer<byte[]> listener) {
        onRemoved(intent -> intent.batch().requirements().stream()
                .filter(required -> required.condition() instanceof Precondition.Held)
                .forEach(required -> listener.accept(required.key())));
    }

    /** Sets the listener that receives each key on which an intent takes an exclusive lock. */
    public void onWriteLock(Consumer<byte[]> listener) {
        writeLockListener = listener;
    }

    public boolean isEmpty() {
        return intents.isEmpty();
    }

    /** Stores an intent and takes its locks, unless the transaction already has an intent in the slot. */
    public void add(Intent intent) {
        byte[] key = keyOf(intent.id(), intent.slot());
        if (!intents.containsKey(new ByteKey(key))) {
            entries.put(key, intent, 0);
            lock(key, intent);
        }
    }

    private void lock(byte[] entryKey, Intent intent) {
        intents.put(new ByteKey(entryKey), intent);
        transactions.add(intent);
        Footprint footprint = intent.footprint();
        footprint.keys().forEach((key, access) -> {
            keyLocks.merge(key, List.of(new KeyLock(intent, access)), Intents::concat);
            if (access.exclusive()) {
                writeLockListener.accept(key.bytes);
            }
        });
        if (!footprint.ranges().isEmpty()) {
            List<RangeLock> locks = footprint.ranges().stream()
                    .map(range -> new RangeLock(intent, range))
                    .toList();
            rangeLocks.merge(intent.slot(), locks, Intents::concat);
        }
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    public @Nullable Intent find(TransactionId id, int slot) {
        return intents.get(new ByteKey(keyOf(id, slot)));
    }

    /**
     * Removes a prepared transaction (an intent) from a slot and releases its locks. The caller must apply the intent's
     * writes first, because a reader that no longer finds a lock must see the writes.
     */
    public void remove(Intent intent) {
        TransactionId id = intent.id();
        byte[] entryKey = keyOf(id, intent.slot());
        entries.remove(entryKey);
        intents.remove(new ByteKey(entryKey));
        transactions.remove(intent);
        for (ByteKey key : intent.footprint().keys().keySet()) {
            keyLocks.computeIfPresent(
                    key,
                    (same, held) -> listOrNull(
                            held.stream().filter(lock -> !lock.intent.id().equals(id))));
        }
        rangeLocks.computeIfPresent(
                intent.slot(),
                (same, held) -> listOrNull(
                        held.stream().filter(lock -> !lock.intent.id().equals(id))));
        removalListeners.forEach(listener -> listener.accept(intent));
    }

    private static <T> @Nullable List<T> listOrNull(Stream<T> locks) {
        List<T> list = locks.toList();
        return list.isEmpty() ? null : list;
    }

    /** Returns whether any key or range is locked. May be called from any thread. */
    public boolean hasLocks() {
        return !keyLocks.isEmpty() || !rangeLocks.isEmpty();
    }

    /** Returns the oldest transaction that keeps a key from being read or changed, or null if there is none. */
    public @Nullable Blocker blocker(byte[] key, boolean changes, long nowMillis) {
        return !hasLocks() || (rangeLocks.isEmpty() && !keyLocks.containsKey(new ByteKey(key)))
                ? null
                : oldest(holders(new ByteKey(key), changes, nowMillis), nowMillis);
    }

    /** Returns the oldest transaction that keeps one of the keys from being read or changed, or null. */
    public @Nullable Blocker blocker(List<byte[]> keys, boolean changes, long nowMillis) {
        return !hasLocks()
                ? null
                : oldest(keys.stream().flatMap(key -> holders(new ByteKey(key), changes, nowMillis)), nowMillis);
    }

    /**
     * Returns the oldest transaction that has locked a key in a range of one slot, or null if there is none. The locked
     * key need not exist yet.
     *
     * @param changes whether the caller wants to change the keys, in which case shared locks block the caller too
     */
    public @Nullable Blocker blocker(int slot, KeyInterval keys, boolean changes, long nowMillis) {
        return !hasLocks()
                ? null
                : oldest(holders(new Footprint.Range(slot, keys, Access.of(changes)), nowMillis), nowMillis);
    }

    /** Returns the oldest transaction that blocks a request, or null if there is none. Has no side effects. */
    public @Nullable Blocker blocker(Footprint request, long nowMillis) {
        return intents.isEmpty() ? null : oldest(holders(request, nowMillis), nowMillis);
    }

    /** Returns every intent that blocks a request, possibly more than once. Has no side effects. */
    public Stream<Blocker> blockers(Footprint request, long nowMillis) {
        return holders(request, nowMillis).map(intent -> intent.asBlocker(nowMillis));
    }

    private Stream<Intent> holders(Footprint request, long nowMillis) {
        if (request.wholeShard()) {
            return intents.values().stream();
        }
        return Stream.concat(
                        request.keys().entrySet().stream()
                                .flatMap(key ->
                                        holders(key.getKey(), key.getValue().exclusive(), nowMillis)),
                        request.ranges().stream().flatMap(range -> holders(range, nowMillis)))
                .filter(intent -> !request.isOwnedBy(intent.id()));
    }

    private Stream<Intent> holders(ByteKey key, boolean changes, long nowMillis) {
        Stream<Intent> ofKey = keyLocks.getOrDefault(key, List.of()).stream()
                .filter(lock -> blocks(lock.access, changes, nowMillis))
                .map(KeyLock::intent);
        if (rangeLocks.isEmpty()) {
            return ofKey;
        }
        return Stream.concat(
                ofKey,
                rangeLocks.getOrDefault(KeySlot.of(key.bytes), List.of()).stream()
                        .filter(lock -> blocks(lock.range.access(), changes, nowMillis)
                                && lock.range.keys().contains(key.bytes))
                        .map(RangeLock::intent));
    }

    private Stream<Intent> holders(Footprint.Range range, long nowMillis) {
        boolean changes = range.access().exclusive();
        return Stream.concat(
                keyLocks.tailMap(new ByteKey(range.keys().from()), true).entrySet().stream()
                        .takeWhile(held -> range.keys().contains(held.getKey().bytes))
                        .flatMap(held -> held.getValue().stream())
                        .filter(lock -> lock.intent.slot() == range.slot() && blocks(lock.access, changes, nowMillis))
                        .map(KeyLock::intent),
                rangeLocks.getOrDefault(range.slot(), List.of()).stream()
                        .filter(lock -> blocks(lock.range.access(), changes, nowMillis) && lock.range.overlaps(range))
                        .map(RangeLock::intent));
    }

    private static boolean blocks(Access held, boolean changes, long nowMillis) {
        return changes || held.blocksReaders(nowMillis);
    }

    /** Returns the oldest transaction that blocks the command that is being applied, or null if there is none. */
    public @Nullable Blocker admit(Command command) {
        return intents.isEmpty() ? null : blocker(Footprint.of(command), entries.now());
    }

    /**
     * Returns the oldest prepared transaction that is conditional on the lock being held with one of these fencing
     * tokens. Returns null if there is no such transaction.
     */
    @Nullable
    Blocker fencedBy(byte[] queueKey, Collection<Long> tokens) {
        return oldest(
                keyLocks.getOrDefault(new ByteKey(queueKey), List.of()).stream()
                        .map(KeyLock::intent)
                        .filter(intent -> intent.batch().requirements().stream()
                                .anyMatch(required -> required.condition() instanceof Precondition.Held held
                                        && tokens.contains(held.token()))),
                entries.now());
    }

    /**
     * Returns the keys whose expiry a prepared transaction is going to change. Such a key may look expired now, and
     * exist again once the transaction has committed.
     */
    public Set<ByteKey> keysWithPendingExpiry() {
        return intents.values().stream()
                .filter(intent -> !intent.legacy())
                .flatMap(intent -> intent.batch().steps().stream())
                .filter(step -> step instanceof Command.Expire)
                .map(step -> new ByteKey(step.key()))
                .collect(Collectors.toSet());
    }

    /** Returns a blocker for each intent in the shard. */
    public Stream<Blocker> all(long nowMillis) {
        return intents.values().stream().map(intent -> intent.asBlocker(nowMillis));
    }

    private static @Nullable Blocker oldest(Stream<Intent> holders, long nowMillis) {
        return holders.min(Comparator.comparing(Intent::id))
                .map(intent -> intent.asBlocker(nowMillis))
                .orElse(null);
    }
}
