package io.elastickv.rocksdb.internal.store;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.rocksdb.internal.db.Changes;
import io.elastickv.rocksdb.internal.db.Cursor;
import io.elastickv.rocksdb.internal.db.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the keys of all maps in key order, in rows behind the last slot. Without these order rows, every page of a
 * range across a map would read a block from each slot. The store's lock guards this class, unless a method says
 * otherwise.
 *
 * <p>A split or a range deletion leaves stale order rows, which readers skip. If a map has too many stale rows, or if
 * it has keys from the first format, the map's rows are not used until the upkeep has rebuilt them.
 */
final class MapOrder {
    /** The slot number in an order row. */
    static final int SLOT = KeySlot.COUNT;

    private static final int STALE_ROWS_PER_KEY = 2;
    private static final int TOLERATED_STALE_ROWS = 256;
    private static final int KEYS_PER_STEP = 256;

    private static final class Flaws {
        long staleRows;
        boolean incomplete;
    }

    private final Contents contents;

    /** Has no entry for a map whose rows match its keys exactly. */
    private final Map<ByteKey, Flaws> flawed = new HashMap<>();

    /** The number of rows that have been deleted since the rows were last compacted. */
    private long deletedRows;

    MapOrder(Contents contents) {
        this.contents = contents;
    }

    private static byte[] row(byte[] key) {
        return Rows.ORDER.row(SLOT, key);
    }

    private Flaws flawsOf(ByteKey map) {
        return flawed.computeIfAbsent(map, absent -> new Flaws());
    }

    private List<ByteKey> maps() {
        return contents.groups.names().stream()
                .filter(group -> ReservedKeys.isOfMap(group.bytes))
                .toList();
    }

    private boolean isUsable(ByteKey map) {
        Flaws flaws = flawed.get(map);
        long keys = contents.groups.total(map);
        return flaws == null
                || (!flaws.incomplete
                        && keys > 0
                        && flaws.staleRows <= TOLERATED_STALE_ROWS + STALE_ROWS_PER_KEY * keys);
    }

    /** Adds the change for a key that has been added to its group or removed from it. */
    void changePresence(ByteKey group, byte[] key, boolean added, Changes changes) {
        if (!ReservedKeys.isOfMap(key)) {
            return;
        }
        if (!contents.node.format.isSecond()) {
            flawsOf(group).incomplete = true;
            if (contents.groups.total(group) == 0) {
                flawed.remove(group);
            }
        } else if (added) {
            changes.put(row(key), Rows.NOTHING);
        } else {
            changes.delete(row(key));
            deletedRows++;
        }
    }

    /** Adds the changes for a range deletion in one slot. */
    void removed(RangeTally tally, Changes changes) {
        byte[] from = tally.interval().from();
        int tagEnd = ReservedKeys.hashTagEnd(from);
        // The rows of an interval can be deleted at once only if no other slot has keys in that interval.
        boolean ofOneSlot = tagEnd > 0 && RangeTally.isWithin(tally.interval(), Arrays.copyOf(from, tagEnd));
        tally.groups().forEach((group, count) -> {
            if (!ReservedKeys.isOfMap(group.bytes) || !contents.node.format.isSecond()) {
                return;
            }
            if (ofOneSlot) {
                delete(tally.interval(), count, changes);
            } else {
                flawsOf(group).staleRows += count;
            }
        });
    }

    private void delete(KeyInterval keys, long rows, Changes changes) {
        changes.deleteRange(row(keys.from()), Rows.ORDER.endOf(SLOT, keys));
        deletedRows += rows;
    }

    /** Adds the change that deletes all rows. Must be called before the key groups are emptied. */
    void clear(Changes changes) {
        long rows = maps().stream().mapToLong(contents.groups::total).sum()
                + flawed.values().stream().mapToLong(flaws -> flaws.staleRows).sum();
        delete(KeyInterval.ALL, rows, changes);
        flawed.clear();
    }

    /**
     * Records that the slots from {@code first} on are about to leave the store.
     *
     * @param copy belongs to the store that receives the slots and a copy of all rows, or is null if there is none
     */
    void split(int first, @Nullable MapOrder copy) {
        if (copy != null) {
            flawed.forEach((map, flaws) -> {
                copy.flawsOf(map).staleRows = flaws.staleRows;
                copy.flawsOf(map).incomplete = flaws.incomplete;
            });
        }
        for (ByteKey map : maps()) {
            long leaving = contents.groups.sum(map, first, contents.last(), slot -> true);
            flawsOf(map).staleRows += leaving;
            if (copy != null) {
                copy.flawsOf(map).staleRows += contents.groups.total(map) - leaving;
            }
        }
    }

    /** Records that the database has no order rows. */
    void markAllIncomplete() {
        maps().forEach(map -> flawsOf(map).incomplete = true);
    }

    /** Implements {@link RocksStore#orderedKeys}. Takes the lock itself, and blocks. */
    @Nullable
    List<byte[]> keys(KeyInterval interval, boolean reverse, int limit) {
        ByteKey map = KeyGroups.of(interval.from());
        if (map == null || !ReservedKeys.isOfMap(map.bytes) || interval.isEmpty()) {
            return null;
        }
        // Searching the slots of an empty map costs nothing, and needs no database.
        Source.Pinned snapshot = contents.<Source.@Nullable Pinned>locked(() -> {
            contents.check(contents.first);
            return contents.groups.total(map) > 0 && isUsable(map)
                    ? contents.database().pin()
                    : null;
        });
        if (snapshot == null) {
            return null;
        }
        byte[] from = row(interval.from());
        byte[] to = Rows.ORDER.endOf(SLOT, interval);
        List<byte[]> keys = new ArrayList<>();
        try (snapshot;
                Cursor cursor = snapshot.cursor(from, to, false)) {
            byte[] row = cursor.seek(reverse ? to : from, reverse);
            for (; row != null && keys.size() < limit; row = cursor.step(reverse)) {
                keys.add(Rows.ORDER.keyOf(row));
            }
        }
        return keys;
    }

    /** Returns the maps whose rows should be rebuilt now. Takes the lock itself. */
    List<ByteKey> mapsToRebuild() {
        if (!contents.node.format.isSecond()) {
            return List.of();
        }
        List<ByteKey> maps = contents.locked(
                () -> flawed.keySet().stream().filter(map -> !isUsable(map)).toList());
        return maps.isEmpty() || contents.node.space().isShort() ? List.of() : maps;
    }

    /** Writes the rows of a map again, while other writes continue. Takes the lock itself, and blocks. */
    void rebuild(ByteKey map, EntryWriter writer) {
        KeyInterval keys = KeyInterval.withPrefix(map.bytes);
        contents.update(() -> {
            Flaws flaws = flawsOf(map);
            Changes changes = new Changes();
            delete(keys, flaws.staleRows, changes);
            writer.write(changes);
            flaws.staleRows = 0;
            flaws.incomplete = true;
        });
        for (int slot = nextSlot(map, 0); slot < KeySlot.COUNT; slot = nextSlot(map, slot + 1)) {
            addRows(slot, keys, writer);
        }
        contents.update(() -> {
            flawsOf(map).incomplete = false;
            if (flawsOf(map).staleRows == 0) {
                flawed.remove(map);
            }
        });
    }

    private int nextSlot(ByteKey map, int from) {
        return contents.locked(() -> contents.groups.nextSlot(map, from));
    }

    /** A key that is deleted at the same time may leave a stale row. */
    private void addRows(int slot, KeyInterval keys, EntryWriter writer) {
        for (KeyInterval rest = keys; ; ) {
            contents.database().flushes().awaitRoomForLoad();
            KeyInterval unread = rest;
            List<byte[]> found = contents.read(slot, view -> view.keys(unread, false, KEYS_PER_STEP));
            Changes changes = new Changes();
            found.forEach(key -> changes.put(row(key), Rows.NOTHING));
            contents.update(() -> writer.write(changes));
            if (found.size() < KEYS_PER_STEP) {
                return;
            }
            rest = rest.after(found.get(KEYS_PER_STEP - 1));
        }
    }

    /** Returns whether the deleted rows are worth a compaction, and if so, starts to count them again. */
    boolean takeCompaction() {
        boolean due = deletedRows > TOLERATED_STALE_ROWS + contents.totals.keys / 4;
        deletedRows = due ? 0 : deletedRows;
        return due;
    }

    void writeTo(ByteWriter out) {
        out.putVarint(flawed.size());
        flawed.forEach((map, flaws) ->
                out.putBytes(map.bytes).putVarint(flaws.staleRows).putBoolean(flaws.incomplete));
    }

    void read(CheckpointInput in) throws IOException {
        for (long left = in.getNumber(Integer.MAX_VALUE); left > 0; left--) {
            Flaws flaws = flawsOf(new ByteKey(in.getBytes(in.getLength(CommandLimits.MAX_KEY_BYTES))));
            flaws.staleRows = in.getNumber(Long.MAX_VALUE);
            flaws.incomplete = in.getNumber(1) == 1;
        }
    }
}
