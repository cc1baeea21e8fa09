package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.rocksdb.internal.db.Changes;
import io.elastickv.rocksdb.internal.db.Databases;
import io.elastickv.rocksdb.internal.db.RowCache;
import io.elastickv.rocksdb.internal.db.SlotDigest;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Changes the rows and the counters of entries together. The caller must hold the store's lock. */
final class EntryWriter {
    /** The approximate disk space of an entry's rows beyond its key and value. */
    static final int ENTRY_OVERHEAD_BYTES = 64;

    // A slot gets hash rows when it exceeds one of these limits.
    private static final int MAX_SORTED_KEYS = 1_000;
    private static final int MAX_SORTED_KEY_BYTES = 1_024;

    private final Contents contents;
    private CompletableFuture<?> loading = CompletableFuture.completedFuture(true);

    /** The changes that the copy for a split has missed, or null if no split is being prepared. */
    private @Nullable List<Changes> recorded;

    EntryWriter(Contents contents) {
        this.contents = contents;
    }

    void recordIn(@Nullable List<Changes> list) {
        recorded = list;
    }

    void write(Changes changes) {
        contents.database().write(changes);
        if (recorded != null) {
            recorded.add(changes);
        }
    }

    /**
     * Stores an entry, or removes the key if {@code entry} is null. Returns the old entry, which may lack its version,
     * or null if there was none.
     */
    @Nullable
    EntryInfo set(SlotState slot, byte[] key, @Nullable StoredValue entry) {
        EntryInfo info = EntryInfo.of(entry);
        EntryInfo known = setInDigest(slot, key, info);
        EntryInfo old = SlotDigest.UNKNOWN.equals(known) ? new SlotRows(contents, slot, false).describe(key) : known;
        if (old == null && info == null) {
            return null;
        }
        slot.changes.incrementAndGet();
        Changes changes = new Changes();
        if (info != null && info.valueLength() > Databases.LARGE_VALUE_BYTES) {
            contents.hasLargeValues = true;
        }
        byte[] infoRow = Rows.INFO.row(slot.number, key);
        setRow(slot, Rows.VALUE.row(slot.number, key), entry == null ? Rows.NOTHING : Rows.encode(entry), changes);
        setRow(slot, infoRow, info == null ? Rows.NOTHING : Rows.encode(info), changes);
        slot.removals += entry == null ? 1 : 0;
        if (old == null) {
            contents.emptyRanges.inserted(infoRow);
        }
        if (old == null || info == null) {
            changePresence(slot, key, old == null, changes);
        }
        changeExpiry(
                slot, key, old == null ? 0 : old.expiresAtMillis(), info == null ? 0 : info.expiresAtMillis(), changes);
        write(changes);
        count(slot, key, old, info);
        if (SlotState.isResident(key)) {
            contents.setResident(slot, key, entry);
        }
        if (old == null
                && !slot.hasHashRows
                && (slot.counts.keys > MAX_SORTED_KEYS || key.length > MAX_SORTED_KEY_BYTES)) {
            addHashRows(slot, slot.counts.keys >= 2 * MAX_SORTED_KEYS || key.length > MAX_SORTED_KEY_BYTES);
        }
        return old;
    }

    /** Works like {@link SlotDigest#set}. The first key of a slot starts a digest. */
    private @Nullable EntryInfo setInDigest(SlotState slot, byte[] key, @Nullable EntryInfo info) {
        if (slot.counts.keys == 0 && info != null && !slot.hasDigest()) {
            slot.digest = contents.node.digests.create();
        }
        return slot.digest == null ? SlotDigest.UNKNOWN : slot.digest.set(key, info);
    }

    /** Changes the expiry time of an entry, if the entry exists. */
    void setExpiry(SlotState slot, byte[] key, long expiresAtMillis) {
        SlotRows view = new SlotRows(contents, slot, false);
        EntryInfo old = view.describe(key);
        if (old == null) {
            return;
        }
        if (expiryRewritesValue(key, old)) {
            byte[] value = Objects.requireNonNull(view.get(key)).value();
            set(slot, key, new StoredValue(value, old.version(), expiresAtMillis));
            return;
        }
        slot.changes.incrementAndGet();
        slot.outdatedExpiries = slot.outdatedExpiries.afterChangeOf(old.expiresAtMillis());
        EntryInfo info = new EntryInfo(old.version(), expiresAtMillis, old.valueLength());
        setInDigest(slot, key, info);
        Changes changes = new Changes();
        setRow(slot, Rows.INFO.row(slot.number, key), Rows.encode(info), changes);
        changeExpiry(slot, key, old.expiresAtMillis(), expiresAtMillis, changes);
        write(changes);
        count(slot, key, old, info);
    }

    /** Returns whether {@link #setExpiry} reads and writes the value of an entry. Needs no lock. */
    boolean expiryRewritesValue(byte[] key, EntryInfo entry) {
        return !Rows.isLarge(entry.valueLength()) || SlotState.isResident(key) || !contents.node.format.isSecond();
    }

    /** Indexes a slot that has become large. Unless that is urgent, uncached keys are left to another thread. */
    private void addHashRows(SlotState slot, boolean urgent) {
        Supplier<List<byte[]>> keys =
                () -> contents.read(slot.number, view -> view.keys(KeyInterval.ALL, false, 2 * MAX_SORTED_KEYS));
        try {
            Changes changes = new Changes();
            (urgent ? keys.get() : CachedReads.call(keys))
                    .stream()
                            .filter(key -> !ReservedKeys.isServiceState(key))
                            .forEach(key -> changes.put(Rows.hashRow(slot.number, key), Rows.NOTHING));
            write(changes);
            slot.hasHashRows = true;
        } catch (CachedReads.Miss e) {
            if (loading.isDone()) {
                loading = CompletableFuture.supplyAsync(keys, contents.node.readers())
                        .thenRunAsync(
                                () -> contents.update(() -> {
                                    if (contents.slot(slot.number) == slot && !slot.hasHashRows) {
                                        addHashRows(slot, false);
                                    }
                                }),
                                contents.node.readers());
            }
        }
    }

    /** Writes a row, or deletes the row if the value is empty. */
    private void setRow(SlotState slot, byte[] row, byte[] value, Changes changes) {
        contents.node.rows.written(slot.generation, row, value);
        if (value.length == 0) {
            changes.delete(row);
        } else {
            changes.put(row, value);
        }
    }

    private void changePresence(SlotState slot, byte[] key, boolean added, Changes changes) {
        ByteKey group = KeyGroups.of(key);
        if (group != null) {
            contents.groups.add(group, slot.number, added ? 1 : -1);
            contents.order.changePresence(group, key, added, changes);
        }
        if (!slot.hasHashRows || ReservedKeys.isServiceState(key)) {
            return;
        }
        if (added) {
            changes.put(Rows.hashRow(slot.number, key), Rows.NOTHING);
        } else {
            changes.delete(Rows.hashRow(slot.number, key));
        }
    }

    private static void changeExpiry(SlotState slot, byte[] key, long oldMillis, long newMillis, Changes changes) {
        if (oldMillis != newMillis && oldMillis != 0) {
            changes.delete(Rows.expiryRow(slot.number, oldMillis, key));
        }
        if (oldMillis != newMillis && newMillis != 0) {
            changes.put(Rows.expiryRow(slot.number, newMillis, key), Rows.NOTHING);
            boolean othersExpire = slot.counts.expiringKeys > (oldMillis == 0 ? 0 : 1);
            slot.earliestExpiry = othersExpire ? Math.min(slot.earliestExpiry, newMillis) : newMillis;
            slot.earliestNewExpiry = Math.min(slot.earliestNewExpiry, newMillis);
        }
    }

    private void count(SlotState slot, byte[] key, @Nullable EntryInfo old, @Nullable EntryInfo info) {
        Counts removed = new Counts();
        if (old != null) {
            removed.add(key, old, 1);
        }
        if (info != null) {
            removed.add(key, info, -1);
        }
        if (slot.segments != null) {
            slot.segments.changed(key, removed);
        }
        subtract(slot, removed);
        slot.forgetTallies(interval -> interval.contains(key));
        if (old == null) {
            SegmentDivider.inserted(contents, slot, key);
        }
    }

    private void subtract(SlotState slot, Counts removed) {
        contents.count(slot, removed, -1);
        contents.countSegments(slot);
        slot.deletedBytes += Math.max(0, diskBytes(removed));
    }

    static long diskBytes(Counts entries) {
        return entries.bytes + ENTRY_OVERHEAD_BYTES * entries.keys;
    }

    /** Removes an interval. A large interval leaves its expiry and hash rows to {@link StaleRows}. */
    void removeRange(SlotState slot, KeyInterval keys) {
        SlotRows view = new SlotRows(contents, slot, false);
        RangeTally tally = view.tally(keys);
        if (tally.counts().keys <= RangeTally.SMALL_KEYS) {
            view.keys(keys, false, (int) tally.counts().keys).forEach(key -> set(slot, key, null));
            return;
        }
        slot.changes.incrementAndGet();
        Changes changes = new Changes();
        if (tally.counts().keys == slot.counts.keys) {
            changes.deleteRange(Rows.startOf(slot.number), Rows.startOf(slot.number + 1));
        } else {
            for (Rows kind : List.of(Rows.VALUE, Rows.INFO)) {
                changes.deleteRange(kind.row(slot.number, keys.from()), kind.endOf(slot.number, keys));
            }
            slot.staleKeys += slot.hasHashRows ? tally.counts().keys : tally.counts().expiringKeys;
            slot.removals += tally.counts().keys;
        }
        contents.order.removed(tally, changes);
        write(changes);
        if (slot.segments != null) {
            slot.segments.removed(keys, tally.counts());
        }
        subtract(slot, tally.counts());
        tally.groups().forEach((group, count) -> contents.groups.add(group, slot.number, -count));
        slot.residentKeys(keys, false, Integer.MAX_VALUE).forEach(key -> contents.setResident(slot, key, null));
        slot.forgetTallies(keys::overlaps);
        slot.generation = RowCache.newGeneration();
        slot.dropDigest();
    }

    /** Removes all entries. */
    void clear() {
        List<SlotState> old = List.copyOf(contents.slots());
        if (contents.databaseIfOpen() != null) {
            Changes changes = new Changes();
            contents.order.clear(changes);
            write(changes);
        }
        contents.reset();
        old.forEach(slot -> contents.slot(slot.number).deletedBytes = slot.deletedBytes + diskBytes(slot.counts));
        deleteRows(contents.first, contents.last());
    }

    /** Deletes all rows of some slots, without changing any counter. */
    void deleteRows(int first, int last) {
        if (first <= last && contents.databaseIfOpen() != null) {
            Changes changes = new Changes();
            changes.deleteRange(Rows.startOf(first), Rows.startOf(last + 1));
            write(changes);
        }
    }
}
