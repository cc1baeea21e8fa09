package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.raft.ApplyGate;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.AwaitedReads;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.memory.SpaceIntervals;
import io.elastickv.rocksdb.internal.db.Cursor;
import io.elastickv.rocksdb.internal.db.Databases;
import io.elastickv.rocksdb.internal.db.Source;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads one slot. The view takes shortcuts through the store's memory for as long as the slot has not changed. */
final class SlotRows implements SlotReader, AutoCloseable {
    /** A read that must not wait for the disk also gives up after this many rows. */
    private static final int MAX_CACHED_ROWS = 2_048;

    /** A move of a cursor that takes this long has probably stepped over many deleted rows. */
    private static final long SLOW_MOVE_NANOS = 10_000;

    private static final int MANY_REMOVALS = 64;
    private static final KeyInterval LOW_KEYS = KeyInterval.ALL.before(ReservedKeys.SYSTEM_KEYS.from());

    final int number;

    /** Whether expiry and hash rows may belong to keys that no longer exist. */
    final boolean hasStaleRows;

    final boolean hasHashRows;

    /** Null if the slot had no segments when the view was opened. */
    final Segments.@Nullable Moment segmentsMoment;

    private final Contents contents;
    private final SlotState slot;
    private final long changes;
    private final long generation;
    private final long logTimeMillis;
    private final long earliestExpiry;
    private final boolean hasManyRemovals;
    private final OutdatedExpiries outdatedExpiries;

    /** Null if the slot has no rows. */
    private final @Nullable Source source;

    /**
     * Creates a view while the caller holds the lock. Without a snapshot, the view is valid only while it is current.
     */
    SlotRows(Contents contents, SlotState slot, boolean snapshot) {
        this.contents = contents;
        this.slot = slot;
        this.number = slot.number;
        this.changes = slot.changes.get();
        this.generation = slot.generation;
        this.logTimeMillis = contents.logTimeMillis;
        this.earliestExpiry = slot.counts.expiringKeys == 0 ? SlotState.NEVER : slot.earliestExpiry;
        this.hasHashRows = slot.hasHashRows;
        this.hasStaleRows = slot.staleKeys > 0;
        this.hasManyRemovals = slot.removals >= MANY_REMOVALS;
        this.outdatedExpiries = slot.outdatedExpiries;
        this.segmentsMoment = slot.segments == null ? null : slot.segments.now();
        this.source = slot.counts.keys == 0 && !hasStaleRows
                ? null
                : snapshot ? contents.database().pin() : contents.database();
    }

    @Override
    public long logTimeMillis() {
        return logTimeMillis;
    }

    @Override
    public long changeCount() {
        return changes;
    }

    @Override
    public Object identity() {
        return slot;
    }

    @Override
    public boolean isCurrent() {
        return slot.changes.get() == changes;
    }

    /** Runs a function under the lock, or returns null if the slot has changed. */
    private <T> @Nullable T ifCurrent(Supplier<@Nullable T> work) {
        return contents.<@Nullable T>locked(() -> isCurrent() ? work.get() : null);
    }

    private void updateIfCurrent(Runnable work) {
        contents.update(() -> {
            if (isCurrent()) {
                work.run();
            }
        });
    }

    @Override
    public @Nullable StoredValue get(byte[] key) {
        if (SlotState.isResident(key)) {
            StoredValue entry = ifCurrent(() -> slot.residentEntry(key));
            if (isCurrent()) {
                return entry;
            }
        }
        EntryInfo info =
                contents.hasLargeValues && Databases.isReader() && !SlotState.isResident(key) ? describe(key) : null;
        if (info != null && info.valueLength() > Databases.LARGE_VALUE_BYTES) {
            synchronized (contents.node.largeValues) {
                return readValue(key);
            }
        }
        return readValue(key);
    }

    private @Nullable StoredValue readValue(byte[] key) {
        byte[] bytes = lookUp(Rows.VALUE.row(number, key));
        StoredValue stored = bytes == null ? null : Rows.decodeValue(bytes);
        EntryInfo info = stored != null && outdatedExpiries.mayInclude(stored) ? describeStored(key) : null;
        return stored == null || info == null
                ? stored
                : new StoredValue(stored.value(), stored.version(), info.expiresAtMillis());
    }

    @Override
    public @Nullable EntryInfo describe(byte[] key) {
        return SlotState.isResident(key) ? EntryInfo.of(get(key)) : describeStored(key);
    }

    private @Nullable EntryInfo describeStored(byte[] key) {
        byte[] bytes = lookUp(Rows.INFO.row(number, key));
        return bytes == null ? null : Rows.decodeInfo(bytes);
    }

    /** Reads a row through the row cache, in which an empty value stands for an absent row. */
    private byte @Nullable [] lookUp(byte[] row) {
        if (source == null) {
            return null;
        }
        byte[] cached = contents.node.rows.get(generation, row);
        if (cached != null && isCurrent()) {
            return cached.length == 0 ? null : cached;
        }
        AwaitedReads.check();
        byte[] stored = source.get(row);
        updateIfCurrent(() -> contents.node.rows.put(generation, row, stored == null ? Rows.NOTHING : stored));
        return stored;
    }

    @Override
    public List<byte[]> keys(KeyInterval interval, boolean reverse, int limit) {
        if (limit <= 0 || interval.isEmpty()) {
            return List.of();
        }
        List<byte[]> resident =
                SlotState.isResident(interval) ? ifCurrent(() -> slot.residentKeys(interval, reverse, limit)) : null;
        if (resident != null) {
            return resident;
        }
        List<byte[]> keys = new ArrayList<>();
        walk(Rows.INFO, interval, reverse, (row, cursor) -> keys.add(Rows.INFO.keyOf(row)) && keys.size() < limit);
        return keys;
    }

    @Override
    public long count(KeyInterval interval) {
        Long known = ifCurrent(() -> knownCount(interval));
        return known != null ? known : tally(interval).counts().keys;
    }

    private @Nullable Long knownCount(KeyInterval interval) {
        ByteKey group = KeyGroups.of(interval.from());
        if (group != null && RangeTally.areEqual(interval, KeyInterval.withPrefix(group.bytes))) {
            return contents.groups.count(group, number);
        } else if (RangeTally.areEqual(interval, LOW_KEYS)) {
            return slot.counts.keys - slot.counts.systemKeys - slot.counts.highKeys;
        }
        return RangeTally.areEqual(interval, KeyInterval.ALL) ? Long.valueOf(slot.counts.keys) : null;
    }

    /** Counts the entries of an interval, unless {@link #prepareRemoval} has done so. */
    RangeTally tally(KeyInterval interval) {
        RangeTally prepared = ifCurrent(() -> slot.tallies.stream()
                .filter(tally -> RangeTally.areEqual(tally.interval(), interval))
                .findFirst()
                .orElse(null));
        if (prepared != null) {
            return prepared;
        }
        RangeTally tally = new RangeTally(interval);
        Segments.Part known = sumOfSegments(interval);
        if (known == null) {
            addStored(tally, interval);
            return tally;
        }
        tally.add(known);
        addStored(tally, interval.before(known.keys().from()));
        byte[] end = known.keys().to();
        if (end != null) {
            addStored(tally, interval.atLeast(end));
        }
        return tally;
    }

    private Segments.@Nullable Part sumOfSegments(KeyInterval interval) {
        Segments.Moment moment = segmentsMoment;
        if (moment == null || interval.isEmpty() || !KeyGroups.haveSameGroup(interval)) {
            return null;
        }
        return contents.<Segments.@Nullable Part>locked(() -> contents.slot(number) == slot
                ? Objects.requireNonNull(slot.segments).sumWithin(interval, moment)
                : null);
    }

    /** Reads and adds the entries of an interval. If they are too many, their segment is divided for the next time. */
    private void addStored(RangeTally tally, KeyInterval interval) {
        long limit = tally.counts().keys + 2 * Segments.MAX_KEYS + 1;
        walk(Rows.INFO, interval, false, (row, cursor) -> {
            byte[] key = Rows.INFO.keyOf(row);
            tally.add(key, Rows.decodeInfo(cursor.value()));
            if (tally.counts().keys == limit) {
                contents.update(() -> SegmentDivider.divideIfLarge(contents, contents.slot(number), key));
            }
            return true;
        });
    }

    /** Keeps the tally of a large range for its removal, or loads the keys of a small range. */
    void prepareRemoval(RangeTally tally) {
        if (earliestExpiry != SlotState.NEVER) {
            // The command also counts the expired keys, at a slightly later time.
            forEachExpiring((millis, key) -> millis <= logTimeMillis);
        }
        if (tally.counts().keys > RangeTally.SMALL_KEYS) {
            updateIfCurrent(() -> slot.tallies = Stream.concat(Stream.of(tally), slot.tallies.stream())
                    .distinct()
                    .limit(ApplyGate.READ_AHEAD)
                    .toList());
        } else {
            keys(tally.interval(), false, (int) tally.counts().keys).forEach(this::describe);
        }
    }

    @Override
    public long countExpired(KeyInterval interval, long nowMillis) {
        long[] count = {0};
        if (mayHaveExpired(nowMillis)) {
            forEachExpiring((millis, key) -> {
                count[0] += millis <= nowMillis && interval.contains(key) ? 1 : 0;
                return millis <= nowMillis;
            });
        }
        return count[0];
    }

    /** Visits the keys that have an expiry time in the order of those times, until the visitor returns false. */
    void forEachExpiring(BiPredicate<Long, byte[]> visitor) {
        walk(
                Rows.expiryRow(number, earliestExpiry, Rows.NOTHING),
                Rows.EXPIRY.endOf(number, KeyInterval.ALL),
                false,
                (row, cursor) ->
                        (hasStaleRows && isStale(row)) || visitor.test(Rows.expiryOf(row), Rows.EXPIRY.keyOf(row)));
    }

    /** Returns whether an expiry row or a hash row belongs to an entry that no longer exists. */
    boolean isStale(byte[] row) {
        Rows kind = Rows.EXPIRY.includes(row) ? Rows.EXPIRY : Rows.HASH;
        EntryInfo entry = describe(kind.keyOf(row));
        return entry == null || (kind == Rows.EXPIRY && entry.expiresAtMillis() != Rows.expiryOf(row));
    }

    @Override
    public List<KeyInterval> intervalsOf(byte space) {
        if (!Boolean.TRUE.equals(ifCurrent(() -> slot.counts.highKeys == 0))) {
            return SpaceIntervals.of(this, space, hasLookalikes());
        }
        KeyInterval keys =
                space == HiddenKeys.VISIBLE ? LOW_KEYS : KeyInterval.withPrefix(ReservedKeys.systemPrefix(space));
        return count(keys) == 0 ? List.of() : List.of(keys);
    }

    private boolean hasLookalikes() {
        return tally(ReservedKeys.SYSTEM_KEYS).counts().highKeys > 0;
    }

    @Override
    public boolean mayHaveExpired(long nowMillis) {
        return earliestExpiry <= nowMillis;
    }

    void walk(Rows kind, KeyInterval keys, boolean reverse, BiPredicate<byte[], Cursor> visitor) {
        walk(kind.row(number, keys.from()), kind.endOf(number, keys), reverse, visitor);
    }

    /** Visits the rows from {@code from}, inclusive, to {@code to}, exclusive, until the visitor returns false. */
    void walk(byte[] from, byte[] to, boolean reverse, BiPredicate<byte[], Cursor> visitor) {
        if (source == null || Arrays.compareUnsigned(from, to) >= 0) {
            return;
        }
        AwaitedReads.check();
        boolean skipsDeleted = hasManyRemovals && Rows.INFO.includes(from);
        try (Cursor cursor = source.cursor(from, to, false)) {
            byte[] row = skipsDeleted
                    ? moveSkipping(cursor, null, from, to, reverse)
                    : cursor.seek(reverse ? to : from, reverse);
            for (long rows = 1; row != null && visitor.test(row, cursor); rows++) {
                if (rows % MAX_CACHED_ROWS == 0) {
                    if (CachedReads.areRequired()) {
                        throw new CachedReads.Miss();
                    }
                    AwaitedReads.check();
                }
                row = skipsDeleted ? moveSkipping(cursor, row, from, to, reverse) : cursor.step(reverse);
            }
        }
    }

    /** Moves to the row beyond {@code current}, or to the first row. Uses and extends the {@link EmptyRanges}. */
    private byte @Nullable [] moveSkipping(
            Cursor cursor, byte @Nullable [] current, byte[] from, byte[] to, boolean reverse) {
        byte[] position = current == null ? (reverse ? to : from) : reverse ? current : Rows.after(current);
        byte[] target = ifCurrent(() -> contents.emptyRanges.skip(position, reverse));
        if (target != null && (Arrays.compareUnsigned(target, from) <= 0 || Arrays.compareUnsigned(target, to) >= 0)) {
            return null;
        }
        long startNanos = System.nanoTime();
        byte[] row = target == null && current != null
                ? cursor.step(reverse)
                : cursor.seek(target == null ? position : target, reverse);
        if (target != null || System.nanoTime() - startNanos > SLOW_MOVE_NANOS) {
            byte[] reached = row == null ? (reverse ? from : to) : reverse ? Rows.after(row) : row;
            updateIfCurrent(() -> contents.emptyRanges.add(reverse ? reached : position, reverse ? position : reached));
        }
        return row;
    }

    @Override
    public void close() {
        if (source instanceof Source.Pinned snapshot) {
            snapshot.close();
        }
    }
}
