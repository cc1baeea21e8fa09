package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.lock.state.Leases;
import io.elastickv.embedded.internal.servicestate.KeyWaits;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import io.elastickv.embedded.internal.servicestate.Waiters;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.transaction.state.Decisions;
import io.elastickv.embedded.internal.transaction.state.Intents;
import io.elastickv.embedded.internal.watch.state.Feeds;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a shard's watches, locks and transactions. Commands change the application's entries through this class,
 * so that watches are notified. Only the apply thread may use this class.
 */
public final class ServiceState {
    private static final byte[] NO_VALUE = {};

    public final SystemEntries entries;
    public final Waiters waiters = new Waiters();
    public final KeyWaits keyWaits;
    public final Feeds feeds;
    public final Intents intents;
    public final Decisions decisions;
    public final Leases leases;
    private final ShardStore store;

    /**
     * Reads the state of the given slots from the store. The range of slots may be empty.
     *
     * @param before the shard's previous state, or null. The new state takes over the watch histories of the previous
     *     state, because the histories are too large to be read again for each step of a merge.
     */
    public ServiceState(ShardStore store, int firstSlot, int lastSlot, @Nullable ServiceState before) {
        this.store = store;
        this.entries = new SystemEntries(store, firstSlot, lastSlot);
        this.keyWaits = new KeyWaits(store, entries, waiters);
        this.feeds = new Feeds(entries, waiters, before == null ? null : before.feeds);
        this.intents = new Intents(entries);
        this.decisions = new Decisions(entries);
        this.leases = new Leases(entries, intents, waiters);
        if (before != null) {
            leases.continueFrom(before.leases);
        }
    }

    /** Writes an entry like {@link ShardStore#put}, and records the change for watches. */
    public void put(int slot, byte[] key, byte[] value, long version, long expiresAtMillis) {
        if (!MarkedKeys.beforePut(store, slot, key, version)) {
            return;
        }
        keyWaits.changed(slot, key);
        if (feeds.isEmpty()) {
            // Only a watch needs to know about the old entry, so a shard without watches does not read it.
            store.put(slot, key, value, version, expiresAtMillis);
            return;
        }
        byte[] previous = previousValue(slot, key);
        if (store.read(slot, reader -> hasExpired(reader, key))) {
            feeds.changed(slot, KeyChange.Kind.EXPIRE, key, NO_VALUE, previous);
            previous = null;
        }
        store.put(slot, key, value, version, expiresAtMillis);
        feeds.changed(slot, KeyChange.Kind.PUT, key, value, previous);
    }

    /** Returns the stored value of a key if a watch needs that value, and null otherwise. */
    private byte @Nullable [] previousValue(int slot, byte[] key) {
        StoredValue entry = feeds.needsPreviousValue(slot, key) ? store.get(slot, key) : null;
        return entry == null ? null : entry.value();
    }

    private boolean hasExpired(SlotReader slot, byte[] key) {
        EntryInfo entry = slot.mayHaveExpired(entries.now()) ? slot.describe(key) : null;
        return entry != null && hadExpired(entry.expiresAtMillis());
    }

    /** Removes an entry like {@link ShardStore#remove}, and records the change for watches. */
    public long remove(int slot, byte[] key) {
        byte[] previous = previousValue(slot, key);
        MarkedKeys.unmark(store, slot, key);
        long old = store.remove(slot, key);
        if (old != ShardStore.ABSENT) {
            keyWaits.changed(slot, key);
            feeds.changed(
                    slot, hadExpired(old) ? KeyChange.Kind.EXPIRE : KeyChange.Kind.DELETE, key, NO_VALUE, previous);
        }
        return old;
    }

    private boolean hadExpired(long expiresAtMillis) {
        return expiresAtMillis != ShardStore.ABSENT && Timed.isExpired(expiresAtMillis, entries.now());
    }

    /**
     * Atomically removes a range of keys from one slot. Must be called outside a batch.
     *
     * @return the number of removed keys that had not expired
     */
    public long removeRange(int slot, KeyInterval keys) {
        keyWaits.changed(slot, keys);
        MarkedKeys.unmarkRange(store, slot, keys);
        return new RangeRemoval(this, store, slot, keys).run();
    }

    /**
     * Writes any data that exists only on the heap to the store. Call this method between commands, before taking a
     * snapshot of the store or creating a new {@code ServiceState} from the store.
     */
    public void flush() {
        try {
            feeds.flush();
            intents.flush();
        } catch (RuntimeException | Error e) {
            store.fail(e);
            throw e;
        }
    }

    /** Removes all of the application's entries. Locks are kept. */
    public void clear() {
        feeds.restart();
        keyWaits.forgetAll();
        entries.clearOthers();
    }

    /** Returns a task that loads the data that {@link #removeRange} will read. Any thread may run the task. */
    public Runnable readsOfRemoval(int slot, KeyInterval keys, DiskAccess disk) {
        List<KeySelector> watches = new ArrayList<>();
        feeds.historiesOf(slot, keys).forEach(history -> watches.add(history.keys));
        return () -> {
            if (!keys.isEmpty()) {
                MarkedKeys.prefetchRange(store, disk, slot, keys);
                disk.prepareRemoval(slot, keys);
                RangeRemoval trial = new RangeRemoval(this, store, slot, keys);
                watches.forEach(trial::eventsOf);
            }
        };
    }
}
