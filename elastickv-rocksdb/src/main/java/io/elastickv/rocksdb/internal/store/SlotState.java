package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.rocksdb.internal.db.RowCache;
import io.elastickv.rocksdb.internal.db.SlotDigest;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What a store keeps in memory about one slot. The store's lock guards the fields. */
final class SlotState {
    static final long NEVER = Long.MAX_VALUE;

    /** The keys of the state of locks, watches and transactions, without the results of functions. */
    static final List<KeyInterval> RESIDENT =
            List.of(kinds('a', ReservedKeys.FUNCTION_RESULTS), kinds(ReservedKeys.FUNCTION_RESULTS + 1, 'z'));

    private static final int RESIDENT_OVERHEAD_BYTES = 120;

    final int number;
    final Counts counts = new Counts();

    /** Grows before each change, so that a reader without the lock can detect the change. */
    final AtomicLong changes = new AtomicLong(1);

    /** No entry expires before this time. */
    long earliestExpiry = NEVER;

    /** The earliest expiry time that has been written since the last search for expired keys began. */
    long earliestNewExpiry = NEVER;

    /** Whether the slot has hash rows. A scan of a small slot sorts the keys instead. */
    boolean hasHashRows;

    /** The number of keys whose expiry and hash rows a range deletion has left behind. */
    long staleKeys;

    /** The size of the entries that were deleted since the slot was last compacted. */
    long deletedBytes;

    /** The number of single keys that this process has deleted. */
    long removals;

    /**
     * A copy of the {@link #RESIDENT} entries, or null if there are none. Commands use these entries in ways that
     * cannot be foreseen, so the entries could not be loaded in advance.
     */
    @Nullable
    NavigableMap<byte[], StoredValue> resident;

    /** The heap usage of the resident entries and the segments. */
    long heapBytes;

    /** The part of {@link #heapBytes} that belongs to the segments. */
    long segmentBytes;

    /** Null unless the slot has been large. */
    @Nullable
    Segments segments;

    /** Whether a {@link SegmentDivider} is working on the slot. */
    final AtomicBoolean dividing = new AtomicBoolean();

    OutdatedExpiries outdatedExpiries = OutdatedExpiries.NONE;

    /** Identifies the slot's rows in the row cache. */
    long generation = RowCache.newGeneration();

    /** Null unless a digest has been complete. The digest may have been dropped since. */
    @Nullable
    SlotDigest digest;

    /** How often a write had to wait for the disk since the slot last had a digest. */
    int digestMisses;

    /** The ranges that are about to be deleted, and that have not changed since they were counted. */
    List<RangeTally> tallies = List.of();

    SlotState(int number) {
        this.number = number;
    }

    private static KeyInterval kinds(int from, int to) {
        return new KeyInterval(ReservedKeys.systemPrefix((byte) from), ReservedKeys.systemPrefix((byte) to));
    }

    static boolean isResident(byte[] key) {
        return key.length > 0
                && key[0] == (byte) 0xff
                && (RESIDENT.get(0).contains(key) || RESIDENT.get(1).contains(key));
    }

    static boolean isResident(KeyInterval keys) {
        return isResident(keys.from())
                && RESIDENT.stream().anyMatch(all -> RangeTally.areEqual(keys, keys.intersect(all)));
    }

    @Nullable
    StoredValue residentEntry(byte[] key) {
        return resident == null ? null : resident.get(key);
    }

    List<byte[]> residentKeys(KeyInterval keys, boolean reverse, int limit) {
        if (resident == null) {
            return List.of();
        }
        byte[] to = keys.to();
        NavigableMap<byte[], StoredValue> part =
                to == null ? resident.tailMap(keys.from(), true) : resident.subMap(keys.from(), true, to, false);
        return (reverse ? part.descendingKeySet() : part.navigableKeySet())
                .stream().limit(limit).toList();
    }

    /** Stores or removes the copy of an entry, and returns by how much the heap usage has grown. */
    long setResident(byte[] key, @Nullable StoredValue entry) {
        NavigableMap<byte[], StoredValue> entries =
                resident == null ? new TreeMap<>(KeyInterval.order(false)) : resident;
        long growth =
                heapBytes(key, entry) - heapBytes(key, entry == null ? entries.remove(key) : entries.put(key, entry));
        resident = entries.isEmpty() ? null : entries;
        heapBytes += growth;
        return growth;
    }

    private static long heapBytes(byte[] key, @Nullable StoredValue entry) {
        return entry == null ? 0 : (long) RESIDENT_OVERHEAD_BYTES + key.length + entry.value().length;
    }

    boolean hasDigest() {
        return digest != null && !digest.isDropped();
    }

    void dropDigest() {
        if (digest != null) {
            digest.drop();
            digest = null;
        }
    }

    void forgetTallies(Predicate<KeyInterval> changed) {
        if (!tallies.isEmpty()) {
            tallies = tallies.stream()
                    .filter(tally -> !changed.test(tally.interval()))
                    .toList();
        }
    }

    boolean mayHaveExpired(long nowMillis) {
        return counts.expiringKeys > 0 && earliestExpiry <= nowMillis;
    }

    void writeTo(ByteWriter out) {
        counts.writeTo(out);
        out.putVarint(counts.expiringKeys == 0 ? 0 : earliestExpiry)
                .putVarint(staleKeys)
                .putVarint(deletedBytes)
                .putBoolean(hasHashRows)
                .putBoolean(resident != null);
    }

    /** Writes the fields that the second format has added. */
    @SuppressWarnings("EnumOrdinal") // The enum says that its order is stored.
    void writeAdditionsTo(ByteWriter out) {
        out.putVarint(outdatedExpiries.ordinal());
        if (segments == null) {
            out.putVarint(0);
        } else {
            segments.writeTo(out);
        }
    }

    @SuppressWarnings("EnumOrdinal")
    void readAdditions(CheckpointInput in) throws IOException {
        outdatedExpiries = OutdatedExpiries.values()[(int) in.getNumber(OutdatedExpiries.values().length - 1)];
        segments = Segments.read(in, counts);
    }

    /** Reads the counters, and returns whether the slot has resident entries. */
    boolean read(CheckpointInput in) throws IOException {
        counts.read(in);
        long expiry = in.getNumber(Long.MAX_VALUE);
        earliestExpiry = expiry == 0 ? NEVER : expiry;
        staleKeys = in.getNumber(Long.MAX_VALUE);
        deletedBytes = in.getNumber(Long.MAX_VALUE);
        hasHashRows = in.getNumber(1) == 1;
        return in.getNumber(1) == 1;
    }
}
