package io.elastickv.embedded.internal.transaction.state;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The intents of a shard, and the locks that the intents hold on keys and key ranges. An intent stores the conditions
 * and pending writes that a transaction has prepared in one slot.
 *
 * <p>Most intents last only a few milliseconds, so a new intent is kept only on the heap. {@link #flush} writes the
 * intents to the store before a checkpoint, a backup, a consistent scan, a split or a merge reads the store (ADR 0029).
 * After a crash, replaying the log creates the other intents again.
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
    /** The transactions that have intents in this shard. */
    public final PreparedTransactions transactions;

    private final SystemEntries entries;
    private final IntentsBySlot intents;
    private final List<Consumer<Intent>> removalListeners = new ArrayList<>();
    private Consumer<byte[]> writeLockListener = key -> {};

    public Intents(SystemEntries entries) {
        this.entries = entries;
        this.intents = new IntentsBySlot(entries.firstSlot, entries.lastSlot);
        this.transactions = new PreparedTransactions(entries.firstSlot);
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
    public void onFenceReleased(Consumer<byte[]> listener) {
        onRemoved(intent -> {
            for (Command.Requirement required : intent.batch().requirements()) {
                if (required.condition() instanceof Precondition.Held) {
                    listener.accept(required.key());
                }
            }
        });
    }

    /** Sets the listener that receives each key on which an intent takes an exclusive lock. */
    public void onWriteLock(Consumer<byte[]> listener) {
        writeLockListener = listener;
    }

    /** Returns whether the shard has no intents, and thus no locks. May be called from any thread. */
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
        intents.add(held);
        transactions.add(held.intent);
        held.forEachWriteLock(writeLockListener);
    }

    public @Nullable Intent find(TransactionId id, int slot) {
        HeldIntent held = held(id, slot);
        return held == null ? null : held.intent;
    }

    private @Nullable HeldIntent held(TransactionId id, int slot) {
        return intents.in(slot).find(id);
    }

    /**
     * Removes a prepared transaction (an intent) from a slot and releases its locks. The caller must apply the intent's
     * writes first, because a reader that no longer finds a lock must see the writes.
     */
    public void remove(Intent intent) {
        HeldIntent held = Objects.requireNonNull(held(intent.id(), intent.slot()), "the shard has no such intent");
        if (held.stored) {
            entries.remove(keyOf(intent));
        }
        intents.remove(held);
        transactions.remove(intent);
        removalListeners.forEach(listener -> listener.accept(intent));
    }

    /** Returns the oldest transaction that keeps a key from being read or changed, or null if there is none. */
    public @Nullable Blocker blocker(byte[] key, boolean changes, long nowMillis) {
        return isEmpty() ? null : blocker(List.of(key), changes, nowMillis);
    }

    /** Returns the oldest transaction that keeps one of the keys from being read or changed, or null. */
    public @Nullable Blocker blocker(List<byte[]> keys, boolean changes, long nowMillis) {
        if (isEmpty()) {
            return null;
        }
        List<Intent> holders = new ArrayList<>();
        for (byte[] key : keys) {
            addHolders(new ByteKey(key), changes, nowMillis, holders);
        }
        return oldest(holders, nowMillis);
    }

    /**
     * Returns the oldest transaction that has locked a key in a range of one slot, or null if there is none. The locked
     * key need not exist yet.
     *
     * @param changes whether the caller wants to change the keys, in which case shared locks block the caller too
     */
    public @Nullable Blocker blocker(int slot, KeyInterval keys, boolean changes, long nowMillis) {
        return isEmpty() ? null : blocker(Footprint.ofRange(null, slot, keys, changes), nowMillis);
    }

    /** Returns the oldest transaction that blocks a request, or null if there is none. Has no side effects. */
    public @Nullable Blocker blocker(Footprint request, long nowMillis) {
        return isEmpty() ? null : oldest(holders(request, nowMillis), nowMillis);
    }

    /** Returns every intent that blocks a request, possibly more than once. Has no side effects. */
    public Stream<Blocker> blockers(Footprint request, long nowMillis) {
        return holders(request, nowMillis).stream().map(intent -> intent.asBlocker(nowMillis));
    }

    private List<Intent> holders(Footprint request, long nowMillis) {
        if (request.wholeShard()) {
            return all();
        }
        List<Intent> holders = new ArrayList<>();
        request.keys().forEach((key, access) -> addHolders(key, access.exclusive(), nowMillis, holders));
        for (Footprint.Range range : request.ranges()) {
            for (HeldIntent held : intents.in(range.slot()).all()) {
                if (held.blocks(range, nowMillis)) {
                    holders.add(held.intent);
                }
            }
        }
        holders.removeIf(intent -> request.isOwnedBy(intent.id()));
        return holders;
    }

    private void addHolders(ByteKey key, boolean changes, long nowMillis, List<Intent> holders) {
        for (HeldIntent held : intents.in(KeySlot.of(key.bytes)).candidatesFor(key)) {
            if (held.blocks(key, changes, nowMillis)) {
                holders.add(held.intent);
            }
        }
    }

    /** Returns the oldest transaction that blocks the command that is being applied, or null if there is none. */
    public @Nullable Blocker admit(Command command) {
        return intents.isEmpty() ? null : blocker(Footprint.of(command), entries.now());
    }

    /**
     * Returns the oldest prepared transaction that is conditional on the lock being held with one of these fencing
     * tokens. Returns null if there is no such transaction.
     */
    public @Nullable Blocker fencedBy(byte[] queueKey, Collection<Long> tokens) {
        ByteKey key = new ByteKey(queueKey);
        return oldest(
                intents.in(KeySlot.of(queueKey)).candidatesFor(key).stream()
                        .filter(held -> held.lockOn(key) != null)
                        .map(held -> held.intent)
                        .filter(intent -> intent.batch().requirements().stream()
                                .anyMatch(required -> required.condition() instanceof Precondition.Held held
                                        && tokens.contains(held.token())))
                        .toList(),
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

    /**
     * Returns a condition that is true once the present intents that change keys with a prefix have ended. Any thread
     * may call this method and test the condition.
     */
    public BooleanSupplier endOfWritesTo(byte[] prefix) {
        if (isEmpty()) {
            return () -> true;
        }
        List<HeldIntent> writers = intents.all();
        writers.removeIf(held -> held.intent.batch().steps().stream()
                .noneMatch(step -> !(step instanceof Command.Get) && ReservedKeys.startsWith(step.key(), prefix)));
        return () -> writers.stream().noneMatch(held -> held.equals(held(held.intent.id(), held.intent.slot())));
    }

    /** Returns all intents of the shard, in an order that is the same on every replica. */
    public List<Intent> all() {
        return inKeyOrder().stream().map(held -> held.intent).toList();
    }

    private Collection<HeldIntent> inKeyOrder() {
        Map<ByteKey, HeldIntent> sorted = new TreeMap<>();
        intents.all().forEach(held -> sorted.put(new ByteKey(keyOf(held.intent)), held));
        return sorted.values();
    }

    private static @Nullable Blocker oldest(List<Intent> holders, long nowMillis) {
        return holders.isEmpty()
                ? null
                : Collections.min(holders, Comparator.comparing(Intent::id)).asBlocker(nowMillis);
    }
}
