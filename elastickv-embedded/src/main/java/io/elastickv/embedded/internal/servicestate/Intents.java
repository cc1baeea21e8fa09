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
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The intents of a shard, and the locks that the intents hold on keys and key ranges. An intent stores the conditions
 * and pending writes that a transaction has prepared in one slot.
 *
 * <p>Most intents last only a few milliseconds, so a new intent is kept only on the heap. {@link #flush} writes the
 * intents to the store before a checkpoint, a backup, a split or a merge reads the store (ADR 0064). After a crash,
 * replaying the log creates the other intents again.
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
    private final List<Consumer<Intent>> removalListeners = new ArrayList<>();
    private Consumer<byte[]> writeLockListener = key -> {};

    /** The intents by slot. The lists are replaced, never changed. */
    private final Map<Integer, List<HeldIntent>> intents = new ConcurrentHashMap<>();

    /** The locks by key. The lists are replaced, never changed. */
    private final Map<ByteKey, List<KeyLock>> keyLocks = new ConcurrentHashMap<>();

    /** The range locks by slot. The lists are replaced, never changed. */
    private final Map<Integer, List<RangeLock>> rangeLocks = new ConcurrentHashMap<>();

    public Intents(SystemEntries entries) {
        this.entries = entries;
        entries.keys(ReservedKeys.INTENT).forEach(key -> lock(new HeldIntent(entries.get(key, Intent::read), 0, true)));
    }

    private static byte[] keyOf(Intent intent) {
        return ReservedKeys.system(ReservedKeys.INTENT, intent.slot(), ByteWriter.encode(intent.id()));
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

    /** Adds an intent and takes its locks, unless the transaction already has an intent in the slot. */
    public void add(Intent intent) {
        if (held(intent.id(), intent.slot()) == null) {
            lock(new HeldIntent(intent, entries.version(), false));
        }
    }

    /** Writes the intents that exist only on the heap to the store. Must be called outside a batch of the store. */
    public void flush() {
        for (HeldIntent held : inKeyOrder()) {
            if (!held.stored) {
                entries.put(keyOf(held.intent), held.intent, held.version, 0);
                held.stored = true;
            }
        }
    }

    private void lock(HeldIntent held) {
        Intent intent = held.intent;
        intents.merge(intent.slot(), List.of(held), Intents::concat);
        transactions.add(intent);
        Footprint footprint = held.locks;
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
        HeldIntent held = held(id, slot);
        return held == null ? null : held.intent;
    }

    private @Nullable HeldIntent held(TransactionId id, int slot) {
        for (HeldIntent held : intents.getOrDefault(slot, List.of())) {
            if (held.intent.id().equals(id)) {
                return held;
            }
        }
        return null;
    }

    /**
     * Removes a prepared transaction (an intent) from a slot and releases its locks. The caller must apply the intent's
     * writes first, because a reader that no longer finds a lock must see the writes.
     */
    public void remove(Intent intent) {
        HeldIntent held = Objects.requireNonNull(held(intent.id(), intent.slot()), "the shard has no such intent");
        TransactionId id = intent.id();
        if (held.stored) {
            entries.remove(keyOf(intent));
        }
        intents.computeIfPresent(intent.slot(), (slot, all) -> without(all, other -> other == held));
        transactions.remove(intent);
        for (ByteKey key : held.locks.keys().keySet()) {
            keyLocks.computeIfPresent(
                    key, (same, all) -> without(all, lock -> lock.intent.id().equals(id)));
        }
        if (!held.locks.ranges().isEmpty()) {
            rangeLocks.computeIfPresent(
                    intent.slot(),
                    (slot, all) -> without(all, lock -> lock.intent.id().equals(id)));
        }
        removalListeners.forEach(listener -> listener.accept(intent));
    }

    /** Returns the items that do not meet the condition, or null if there are none. */
    private static <T> @Nullable List<T> without(List<T> items, Predicate<T> condition) {
        if (items.size() == 1) {
            return condition.test(items.get(0)) ? null : items;
        }
        List<T> rest = items.stream().filter(condition.negate()).toList();
        return rest.isEmpty() ? null : rest;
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
        return intents.isEmpty() || !mayBeLocked(request) ? null : oldest(holders(request, nowMillis), nowMillis);
    }

    /** Returns false if it is quick to see that no lock concerns the request, which is the usual case. */
    private boolean mayBeLocked(Footprint request) {
        if (request.wholeShard() || !request.ranges().isEmpty() || !rangeLocks.isEmpty()) {
            return true;
        }
        for (ByteKey key : request.keys().keySet()) {
            if (keyLocks.containsKey(key)) {
                return true;
            }
        }
        return false;
    }

    /** Returns every intent that blocks a request, possibly more than once. Has no side effects. */
    public Stream<Blocker> blockers(Footprint request, long nowMillis) {
        return holders(request, nowMillis).map(intent -> intent.asBlocker(nowMillis));
    }

    private Stream<Intent> holders(Footprint request, long nowMillis) {
        if (request.wholeShard()) {
            return all().stream();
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
                intents.getOrDefault(range.slot(), List.of()).stream()
                        .filter(held ->
                                held.keyLocksIn(range.keys()).anyMatch(lock -> blocks(lock, changes, nowMillis)))
                        .map(held -> held.intent),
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
        return all().stream()
                .filter(intent -> !intent.legacy())
                .flatMap(intent -> intent.batch().steps().stream())
                .filter(step -> step instanceof Command.Expire)
                .map(step -> new ByteKey(step.key()))
                .collect(Collectors.toSet());
    }

    /** Returns all intents of the shard, in an order that is the same on every replica. */
    public List<Intent> all() {
        return inKeyOrder().stream().map(held -> held.intent).toList();
    }

    private Collection<HeldIntent> inKeyOrder() {
        Map<ByteKey, HeldIntent> sorted = new TreeMap<>();
        intents.values().forEach(ofSlot -> ofSlot.forEach(held -> sorted.put(new ByteKey(keyOf(held.intent)), held)));
        return sorted.values();
    }

    private static @Nullable Blocker oldest(Stream<Intent> holders, long nowMillis) {
        return holders.min(Comparator.comparing(Intent::id))
                .map(intent -> intent.asBlocker(nowMillis))
                .orElse(null);
    }
}
