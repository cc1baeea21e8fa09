package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.command.KeyChange;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import org.jspecify.annotations.Nullable;

/** All that a shard keeps beside its callers' entries, and the way to change those so that it hears of it. */
public final class ServiceState {
    private static final byte[] NO_VALUE = {};

    public final SystemEntries entries;
    public final Waiters waiters = new Waiters();
    public final Removals removals = new Removals();
    public final RangeReservations reservations = new RangeReservations();
    public final Feeds feeds;
    public final Intents intents;
    public final Decisions decisions;
    public final Leases leases;
    private final ShardStore store;

    /**
     * Reads what the store has in these slots, which may be none.
     *
     * @param before the shard's state before, if any: the histories of watches are too large to be read for each piece
     *     of a merge
     */
    public ServiceState(ShardStore store, int firstSlot, int lastSlot, @Nullable ServiceState before) {
        this.store = store;
        this.entries = new SystemEntries(store, firstSlot, lastSlot);
        this.feeds = new Feeds(entries, waiters, before == null ? null : before.feeds);
        this.intents = new Intents(entries);
        this.decisions = new Decisions(entries);
        this.leases = new Leases(entries, intents, waiters);
    }

    /** Writes an entry like {@link ShardStore#put}, and records the change for watches. */
    public void put(int slot, byte[] key, byte[] value, long version, long expiresAtMillis) {
        // Only a watch needs to know about the old entry, so an unwatched write does not read it.
        if (!feeds.isEmpty() && store.read(slot, reader -> hasExpired(reader, key))) {
            feeds.changed(slot, KeyChange.Kind.EXPIRE, key, NO_VALUE);
        }
        store.put(slot, key, value, version, expiresAtMillis);
        feeds.changed(slot, KeyChange.Kind.PUT, key, value);
    }

    private boolean hasExpired(SlotReader slot, byte[] key) {
        EntryInfo entry = slot.mayHaveExpired(entries.now()) ? slot.describe(key) : null;
        return entry != null && hadExpired(entry.expiresAtMillis());
    }

    /** As {@link ShardStore#remove}. */
    public long remove(int slot, byte[] key) {
        long old = store.remove(slot, key);
        if (old != ShardStore.ABSENT) {
            removals.removed(key, entries.version());
            feeds.changed(slot, hadExpired(old) ? KeyChange.Kind.EXPIRE : KeyChange.Kind.DELETE, key, NO_VALUE);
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
        return new RangeRemoval(this, store, slot, keys).run();
    }

    /** Removes all of the callers' entries; locks stay. */
    public void clear() {
        feeds.restart();
        removals.forget();
        entries.clearOthers();
    }
}
