package io.elastickv.embedded.internal.shard;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Notes the changes of a replica's indexed maps, for the workers that maintain the indexes (ADR 0101). The notes never
 * affect the replicated state. When their memory runs out, only the slots of further changes are noted.
 */
public final class MapChanges {

    private static final int MAX_BACKLOG_BYTES = 4 << 20;
    private static final int MAX_VALUE_BYTES = 2 << 10;
    private static final int OVERHEAD_BYTES = 80;

    /** Something that an index must catch up with. */
    public sealed interface Change {
        int slot();
    }

    /** A key has received a value. */
    public record Written(int slot, byte[] key, byte[] value, long expiresAtMillis) implements Change {}

    /** Only the expiry of a key has changed. */
    public record ExpirySet(int slot, byte[] key, long expiresAtMillis) implements Change {}

    /** A key must be read again. */
    public record StaleKey(int slot, byte[] key) implements Change {}

    /** All keys of an interval must be read again. */
    public record StaleRange(int slot, KeyInterval keys) implements Change {}

    /** The changes that one index has not taken yet. All slots are stale at first. Thread-safe. */
    public final class Subscription {
        private final byte[] prefix;
        private final KeyInterval keys;
        private final AtomicLong freeBytes;
        private final Runnable wake;

        @GuardedBy("MapChanges.this")
        private final BitSet staleSlots = new BitSet(KeySlot.COUNT);

        @GuardedBy("MapChanges.this")
        private final ArrayList<Change> backlog = new ArrayList<>();

        @GuardedBy("MapChanges.this")
        private long backlogBytes;

        @GuardedBy("MapChanges.this")
        private long sequence = 1;

        @GuardedBy("MapChanges.this")
        private boolean cancelled;

        private Subscription(byte[] prefix, AtomicLong freeBytes, Runnable wake) {
            this.prefix = prefix;
            this.keys = KeyInterval.withPrefix(prefix);
            this.freeBytes = freeBytes;
            this.wake = wake;
        }

        /** Starts to note changes. Must be called on the apply thread, so that no batch is half noted. */
        public void start() {
            synchronized (MapChanges.this) {
                if (!cancelled) {
                    subscriptions.add(this);
                    byPrefix.computeIfAbsent(new ByteKey(prefix), map -> new CopyOnWriteArrayList<>())
                            .add(this);
                    staleSlots.or(owned);
                }
            }
        }

        public void cancel() {
            synchronized (MapChanges.this) {
                cancelled = true;
                subscriptions.remove(this);
                byPrefix.computeIfPresent(
                        new ByteKey(prefix), (map, ofMap) -> ofMap.remove(this) && ofMap.isEmpty() ? null : ofMap);
                clearBacklog();
            }
        }

        /** Returns a number that grows with each noted change. */
        public long sequence() {
            synchronized (MapChanges.this) {
                return sequence;
            }
        }

        /**
         * Hands over all notes. The receiver must apply the changes in order, and read the stale slots afterwards.
         *
         * @return the {@link #sequence} that the notes cover, or 0 if this subscription is not running
         */
        public long drainTo(Collection<Change> changes, BitSet slots) {
            synchronized (MapChanges.this) {
                changes.addAll(backlog);
                slots.or(staleSlots);
                clearBacklog();
                return subscriptions.contains(this) ? sequence : 0;
            }
        }

        @GuardedBy("MapChanges.this")
        private void clearBacklog() {
            staleSlots.clear();
            backlog.clear();
            backlog.trimToSize();
            freeBytes.addAndGet(backlogBytes);
            backlogBytes = 0;
        }

        /** Notes a change that readers of the store can already see. */
        public void add(Change change, int bytes) {
            synchronized (MapChanges.this) {
                if (!cancelled && backlogBytes < MAX_BACKLOG_BYTES && freeBytes.get() > 0) {
                    backlog.add(change);
                    backlogBytes += OVERHEAD_BYTES + bytes;
                    freeBytes.addAndGet(-OVERHEAD_BYTES - bytes);
                } else {
                    staleSlots.set(change.slot());
                }
                sequence++;
            }
            wake.run();
        }

        private void add(BitSet slots) {
            synchronized (MapChanges.this) {
                staleSlots.or(slots);
                sequence++;
            }
            wake.run();
        }
    }

    private record Note(Subscription receiver, Change change, int bytes) {}

    private final List<Subscription> subscriptions = new CopyOnWriteArrayList<>();

    /** The same subscriptions by their map, so that a write does not pay for the indexes of other maps. */
    private final Map<ByteKey, List<Subscription>> byPrefix = new ConcurrentHashMap<>();

    /** The notes of the open batch. Used by the apply thread only. */
    private final List<Note> batch = new ArrayList<>();

    @GuardedBy("this")
    private BitSet owned = new BitSet();

    /**
     * Creates a subscription for the keys of a map.
     *
     * @param freeBytes the memory that the notes of all subscriptions of a node may still use
     * @param wake runs on the apply thread after each change, and must neither block nor throw
     */
    public Subscription subscribe(byte[] prefix, AtomicLong freeBytes, Runnable wake) {
        return new Subscription(prefix, freeBytes, wake);
    }

    boolean isActive() {
        return !subscriptions.isEmpty();
    }

    void written(int slot, byte[] key, byte[] value, long expiresAtMillis) {
        if (value.length > MAX_VALUE_BYTES) {
            note(key, new StaleKey(slot, key), 0);
        } else {
            note(key, new Written(slot, key, value, expiresAtMillis), value.length);
        }
    }

    void note(byte[] key, Change change, int valueBytes) {
        if (byPrefix.isEmpty() || !ReservedKeys.isOfMap(key)) {
            return;
        }
        ByteKey prefix = new ByteKey(Arrays.copyOf(key, ReservedKeys.groupLength(key)));
        for (Subscription subscription : byPrefix.getOrDefault(prefix, List.of())) {
            batch.add(new Note(subscription, change, key.length + valueBytes));
        }
    }

    void removed(int slot, KeyInterval interval) {
        for (Subscription subscription : subscriptions) {
            KeyInterval common = subscription.keys.intersect(interval);
            if (!common.isEmpty()) {
                int bytes = common.from().length + Objects.requireNonNull(common.to()).length;
                batch.add(new Note(subscription, new StaleRange(slot, common), bytes));
            }
        }
    }

    /** Delivers the notes of a batch that has become visible to readers. */
    void endBatch() {
        if (!batch.isEmpty()) {
            batch.forEach(note -> note.receiver.add(note.change, note.bytes));
            batch.clear();
        }
    }

    synchronized void cleared() {
        for (Subscription subscription : subscriptions) {
            subscription.add(owned);
        }
    }

    /**
     * Publishes a new state and notes the affected slots in one step. Neither a query nor a worker can then see one
     * without the other.
     *
     * @param keepsEntries whether the slots that both states own have the same entries
     */
    synchronized void replaceState(AppliedState next, boolean keepsEntries, Runnable publish) {
        BitSet stale = owned;
        owned = new BitSet();
        for (SlotRange range : next.owned.ranges()) {
            owned.set(range.first(), range.last() + 1);
        }
        if (keepsEntries) {
            stale.xor(owned);
        } else {
            stale.or(owned);
        }
        next.store.noteIn(this);
        publish.run();
        subscriptions.forEach(subscription -> subscription.add(stale));
    }
}
