package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.storage.engine.ChronicleGeneration.Reader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import net.openhft.chronicle.algo.hashing.LongHashFunction;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap hash table that grows and shrinks, built from Chronicle Maps of fixed capacity.
 *
 * <p>When a map is full or mostly unused, a new map of the right size replaces it. Writes go to the new map, and
 * {@link #moveEntries} empties the old map in the background. Each key is in exactly one map at any time.
 *
 * <p>A resize temporarily needs twice a map's memory, because the old map releases its memory only when it is empty. To
 * limit this extra memory, a large table is divided into parts by key hash (extendible hashing). Each part has its own
 * map and is resized separately.
 *
 * <p>Reads may run concurrently with each other, but not with any other method.
 */
final class ChronicleTable {

    static {
        ChronicleStart.start();
    }

    /** The largest capacity of one map. A part that outgrows this capacity is divided. */
    static final long MAX_MAP_BYTES = 32 << 20;

    /** A new map is given at least this capacity, because a smaller map would not save any resident memory. */
    private static final long MIN_MAP_BYTES = 2 << 20;

    // A map is replaced with a smaller map if two conditions hold. The entries use less than the fraction SHRINK_BELOW
    // of the map's resident memory. The unused resident memory is at least MIN_SAVED_BYTES.
    private static final double SHRINK_BELOW = 0.8;
    private static final long MIN_SAVED_BYTES = 64 << 10;

    /**
     * A map that is still receiving writes is shrunk only if shrinking saves at least this many bytes. Shrinking delays
     * the writers, and their new entries may soon fill the unused memory anyway.
     */
    private static final long MIN_SAVED_BYTES_WHILE_WRITTEN = 1 << 20;

    /** When a map is shrunk, the new map's capacity is the current number of entries times this factor. */
    private static final int SHRUNK_RESERVE = 2;

    /** A step of {@link #moveEntries} ends after this many keys or bytes, which takes about 0.1 ms. */
    private static final int MOVED_KEYS = 64;

    private static final int MOVED_BYTES = 128 << 10;

    /** The keys whose hashes agree in the lowest {@code depth} bits. */
    private static final class Part {
        final int depth;
        /**
         * The old Chronicle Maps that may still hold some of this part's keys. A resize creates a new map and moves the
         * entries over gradually, so the old map stays in this list until it is empty. If a resize divides a part in
         * two, both new parts list the same old maps.
         */
        final List<ChronicleGeneration> older;
        /** The capacity of the next map to create. */
        TableSize size;
        /** The map that receives writes, or null until the next write. */
        @Nullable
        ChronicleGeneration current;

        Part(int depth, List<ChronicleGeneration> older, TableSize size) {
            this.depth = depth;
            this.older = new ArrayList<>(older);
            this.size = size;
        }
    }

    /** The seed is random, so that a client cannot choose keys that all fall into one part. */
    private final LongHashFunction hash =
            LongHashFunction.xx_r39(ThreadLocalRandom.current().nextLong());

    private final StorageOptions options;
    private final int maxEntryBytes;
    private final long maxMapBytes;

    /**
     * The parts of the table, indexed by the lowest bits of a key's hash. The length of the array is a power of two,
     * and the same part may occur at several indexes.
     */
    private Part[] directory;

    private final List<Part> parts = new ArrayList<>();

    /** The old maps of all parts, oldest first. */
    private final List<ChronicleGeneration> draining = new ArrayList<>();

    /** Creates an empty table that has room for the {@code expected} entries. */
    ChronicleTable(StorageOptions options, TableSize expected, int maxEntryBytes, long maxMapBytes) {
        this.options = options;
        this.maxEntryBytes = maxEntryBytes;
        this.maxMapBytes = maxMapBytes;
        Part whole = new Part(0, List.of(), expected);
        this.directory = new Part[] {whole};
        parts.add(whole);
        resize(whole, expected, 1);
    }

    /** Returns the result of {@code reader} for the key's value, or null if there is no such key. */
    <R> @Nullable R read(byte[] key, Reader<R> reader) {
        Part part = partOf(key);
        R found = part.current == null ? null : part.current.read(key, reader);
        for (int i = 0; found == null && i < part.older.size(); i++) {
            found = part.older.get(i).read(key, reader);
        }
        return found;
    }

    /** Writes an entry. Returns the result of {@code reader} for the replaced value, or null if the key is new. */
    <R> @Nullable R write(byte[] key, byte[] value, Reader<R> reader) {
        R old = writableMap(key).write(key, value, reader);
        return old != null || draining.isEmpty() ? old : removeFromOlder(partOf(key), key, reader);
    }

    /** Removes an entry. Returns the result of {@code reader} for the removed value, or null if there was none. */
    <R> @Nullable R remove(byte[] key, Reader<R> reader) {
        Part part = partOf(key);
        R old = part.current == null ? null : part.current.remove(key, reader);
        return old != null ? old : removeFromOlder(part, key, reader);
    }

    private static <R> @Nullable R removeFromOlder(Part part, byte[] key, Reader<R> reader) {
        R old = null;
        for (int i = 0; old == null && i < part.older.size(); i++) {
            old = part.older.get(i).remove(key, reader);
        }
        return old;
    }

    private Part partOf(byte[] key) {
        return directory.length == 1 ? directory[0] : directory[(int) hash.hashBytes(key) & (directory.length - 1)];
    }

    private ChronicleGeneration writableMap(byte[] key) {
        Part part = partOf(key);
        if (part.current != null && part.current.isFull()) {
            replace(part, part.current, options.growthFactor());
            part = partOf(key);
        }
        if (part.current == null) {
            part.current = new ChronicleGeneration(part.size, maxEntryBytes, part.depth);
        }
        return part.current;
    }

    /**
     * Starts to replace the Chronicle Map that stores one part of the table. The old map gets no more writes and is
     * queued to be emptied. The new map's capacity will be {@code factor} times the number of entries in the part.
     */
    private void replace(Part part, ChronicleGeneration map, int factor) {
        part.current = null;
        part.older.add(0, map);
        draining.add(map);
        long entries = 0;
        double keyBytes = 0;
        double valueBytes = 0;
        for (ChronicleGeneration old : part.older) {
            int sharingParts = 1 << (part.depth - old.depth);
            entries += old.entries() / sharingParts;
            keyBytes += (double) old.keyBytes() / sharingParts;
            valueBytes += (double) old.valueBytes() / sharingParts;
        }
        TableSize contents = entries == 0
                ? part.size.withEntries(1)
                : new TableSize(entries, keyBytes / entries, valueBytes / entries);
        resize(part, contents, factor);
    }

    /**
     * Chooses the capacity of the Chronicle Map that will next store {@code part}, one section of this hash table. If
     * that map would be too large, the method divides the section in two and chooses a capacity for each half.
     * {@code part.current} must be null.
     */
    private void resize(Part part, TableSize contents, int factor) {
        if (contents.bytes() * Math.min(factor, 2) > maxMapBytes && contents.entries() > 1) {
            for (Part half : divide(part)) {
                resize(half, contents.withEntries(contents.entries() / 2), factor);
            }
            return;
        }
        long least = Math.min(options.initialEntries(), contents.entriesIn(MIN_MAP_BYTES));
        long wanted = Math.max(least, contents.entries() * factor);
        part.size = contents.withEntries(Math.min(wanted, contents.entriesIn(maxMapBytes)));
    }

    private List<Part> divide(Part part) {
        int bit = 1 << part.depth;
        if (bit == directory.length) {
            directory = Arrays.copyOf(directory, 2 * bit);
            System.arraycopy(directory, 0, directory, bit, bit);
        }
        List<Part> halves = List.of(
                new Part(part.depth + 1, part.older, part.size), new Part(part.depth + 1, part.older, part.size));
        for (int i = 0; i < directory.length; i++) {
            if (directory[i] == part) {
                directory[i] = halves.get((i & bit) == 0 ? 0 : 1);
            }
        }
        parts.remove(part);
        parts.addAll(halves);
        return halves;
    }

    /** Retires each map in which deletions have left much memory unused. */
    void compact() {
        for (Part part : List.copyOf(parts)) {
            ChronicleGeneration map = part.current;
            if (map == null) {
                continue;
            }
            long leastSaved = map.takeWritten() ? MIN_SAVED_BYTES_WHILE_WRITTEN : MIN_SAVED_BYTES;
            if (map.bytes() < SHRINK_BELOW * map.peakBytes() && map.peakBytes() - map.bytes() >= leastSaved) {
                replace(part, map, SHRUNK_RESERVE);
            }
        }
    }

    /** Returns whether an old map is waiting for {@link #moveEntries}. */
    boolean isResizing() {
        return !draining.isEmpty();
    }

    /** Moves a few entries out of the oldest map that is being replaced, and closes that map once it is empty. */
    void moveEntries() {
        if (draining.isEmpty()) {
            return;
        }
        ChronicleGeneration old = draining.get(0);
        long bytes = 0;
        for (int i = 0; i < MOVED_KEYS && bytes < MOVED_BYTES && old.entries() > 0; i++) {
            byte[] key = old.nextKey();
            if (key == null) {
                throw new StorageException("an off-heap map has " + old.entries() + " entries that cannot be listed");
            }
            bytes += move(old, key);
        }
        if (old.entries() == 0) {
            draining.remove(0);
            parts.forEach(part -> part.older.remove(old));
            old.close();
        }
    }

    /**
     * Moves one entry from an old map to the current map. The entry is written to the current map first, so a failure
     * to allocate memory does not lose the entry.
     */
    private int move(ChronicleGeneration old, byte[] key) {
        boolean moved = false;
        try {
            byte[] value = old.read(key, ChronicleGeneration::copyOf);
            if (value != null) {
                writableMap(key).write(key, value, ChronicleTable::sizeOf);
                old.remove(key, ChronicleTable::sizeOf);
            }
            moved = true;
            return value == null ? 0 : value.length;
        } finally {
            if (!moved) {
                old.repeatKey(key);
            }
        }
    }

    /** A {@link Reader} that returns the length of the value. */
    static Integer sizeOf(long address, int size) {
        return size;
    }

    long offHeapBytes() {
        return maps().stream().mapToLong(ChronicleGeneration::offHeapBytes).sum();
    }

    /** Frees all maps. Idempotent. */
    void close() {
        maps().forEach(ChronicleGeneration::close);
        draining.clear();
        for (Part part : parts) {
            part.current = null;
            part.older.clear();
        }
    }

    /** Returns all open maps. */
    List<ChronicleGeneration> maps() {
        List<ChronicleGeneration> maps = new ArrayList<>(draining);
        for (Part part : parts) {
            if (part.current != null) {
                maps.add(part.current);
            }
        }
        return maps;
    }
}
