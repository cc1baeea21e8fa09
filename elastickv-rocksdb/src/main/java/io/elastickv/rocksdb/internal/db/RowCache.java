package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Caches small rows in front of RocksDB, where even a cached row costs a native call and a search of several files.
 * RocksDB's own row cache does not allow range deletions. Thread-safe.
 *
 * <p>The rows are packed into rings of byte arrays, and a new row replaces the oldest rows. An old row that is read
 * moves to the front. A cache of objects would keep the application's garbage collector busy. A row is found by its key
 * and a generation, so a caller drops many rows at once by changing the generation.
 */
public final class RowCache {
    private static final long MAX_BYTES = 64 << 20;
    private static final int HEAP_DIVISOR = 5;
    private static final int RINGS = 8;
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int MAX_ROW_BYTES = 8 << 10;
    private static final int SMALL_VALUE_BYTES = 256;
    private static final int CELLS_PER_CHUNK = 768;
    private static final int CELLS_PER_HASH = 8;
    private static final int TAG_BITS = 8;

    /** A row starts with its generation (8), the length of its key (2) and the length of its value (2). */
    private static final int HEADER_BYTES = 12;

    private static final AtomicLong GENERATIONS = new AtomicLong();
    private static WeakReference<RowCache> shared = new WeakReference<>(null);

    private final Ring[] rings = new Ring[RINGS];
    private final HeapAccount memory;

    RowCache(long bytes) {
        memory = HeapAccount.open(HeapUse.CACHES, bytes);
        Arrays.setAll(rings, i -> new Ring(chunksFor(memory.limit())));
        memory.whenExceeded(() -> resize(memory.limit() / 4 * 3));
    }

    private static int chunksFor(long bytes) {
        return (int) Math.max(1, bytes / RINGS / (CHUNK_BYTES + CELLS_PER_CHUNK * Long.BYTES));
    }

    /** Drops all rows if the size changes. */
    private void resize(long bytes) {
        for (Ring ring : rings) {
            ring.resize(chunksFor(bytes));
        }
    }

    /** Returns the part of a node's memory that the cache uses. */
    static long shareOf(long memoryBytes) {
        return Math.min(Math.min(MAX_BYTES, memoryBytes / 5), HeapBudget.HEAP_BYTES / HEAP_DIVISOR);
    }

    /** Returns the one cache for all nodes of this JVM, which share the heap. The first node chooses the size. */
    static synchronized RowCache shared(long bytes) {
        RowCache cache = Objects.requireNonNullElseGet(shared.get(), () -> new RowCache(bytes));
        shared = new WeakReference<>(cache);
        return cache;
    }

    /** Returns a generation that has no rows. */
    public static long newGeneration() {
        return GENERATIONS.incrementAndGet();
    }

    /** Returns the value that was last put, or null if the cache no longer has that value. */
    public byte @Nullable [] get(long generation, byte[] key) {
        int hash = hash(generation, key);
        return rings[hash % RINGS].get(hash / RINGS, generation, key);
    }

    public void put(long generation, byte[] key, byte[] value) {
        int hash = hash(generation, key);
        rings[hash % RINGS].put(hash / RINGS, generation, key, value, true);
    }

    /** Like {@link #put}, but adds only a small value, because many replicas never read what they write. */
    public void written(long generation, byte[] key, byte[] value) {
        int hash = hash(generation, key);
        rings[hash % RINGS].put(hash / RINGS, generation, key, value, value.length <= SMALL_VALUE_BYTES);
    }

    private static int hash(long generation, byte[] key) {
        long combined = (generation << Integer.SIZE) + Arrays.hashCode(key);
        return (int) ((combined * 0x9E3779B97F4A7C15L) >>> 33);
    }

    @SuppressWarnings("ByteBufferBackingArray") // All chunks come from ByteBuffer.allocate.
    private final class Ring {
        private ByteBuffer[] chunks = {};
        private long capacity;
        private long heapBytes;

        /** The hash table. A cell has the position of a row, followed by some bits of the row's hash. */
        private long[] cells = {};

        /** The position of the next row. Positions only grow, and start so high that an empty cell counts as old. */
        private long end;

        Ring(int chunkCount) {
            resize(chunkCount);
        }

        synchronized void resize(int chunkCount) {
            if (chunkCount == chunks.length) {
                return;
            }
            count((long) chunkCount * CELLS_PER_CHUNK * Long.BYTES - heapBytes);
            chunks = new ByteBuffer[chunkCount];
            capacity = (long) chunkCount * CHUNK_BYTES;
            cells = new long[chunkCount * CELLS_PER_CHUNK];
            end = 2 * capacity;
        }

        private void count(long bytes) {
            heapBytes += bytes;
            memory.add(bytes);
        }

        synchronized byte @Nullable [] get(int hash, long generation, byte[] key) {
            int cell = find(hash, generation, key);
            if (cell < 0) {
                return null;
            }
            long position = cells[cell] >>> TAG_BITS;
            ByteBuffer row = at(position + HEADER_BYTES - Short.BYTES);
            int length = row.getShort();
            int start = row.position() + key.length;
            byte[] value = Arrays.copyOfRange(row.array(), start, start + length);
            if (end - position > capacity - capacity / 16) {
                cells[cell] = 0;
                put(hash, generation, key, value, true);
            }
            return value;
        }

        synchronized void put(int hash, long generation, byte[] key, byte[] value, boolean add) {
            if (add && end >= 3 * capacity) {
                // A ring that has shrunk and is full grows again, in steps that are worth the loss of its rows.
                int allowed = chunksFor(memory.limit());
                if (allowed >= Math.min(2 * chunks.length, chunksFor(memory.maxBytes()))) {
                    resize(allowed);
                }
            }
            int found = find(hash, generation, key);
            if (found < 0 && !add) {
                return;
            }
            int cell = found < 0 ? ~found : found;
            long position = cells[cell] >>> TAG_BITS;
            cells[cell] = 0;
            int bytes = HEADER_BYTES + key.length + value.length;
            if (bytes > MAX_ROW_BYTES) {
                return;
            }
            if (found < 0 || at(position + HEADER_BYTES - Short.BYTES).getShort() < value.length) {
                long left = CHUNK_BYTES - end % CHUNK_BYTES;
                position = bytes > left ? end + left : end;
                end = position + bytes;
            }
            at(position)
                    .putLong(generation)
                    .putShort((short) key.length)
                    .putShort((short) value.length)
                    .put(key)
                    .put(value);
            cells[cell] = position << TAG_BITS | (hash & 0xff);
        }

        /** Returns the cell of a row, or else the complement of the oldest cell that the row may use. */
        private int find(int hash, long generation, byte[] key) {
            int first = (hash >>> TAG_BITS) % (cells.length / CELLS_PER_HASH) * CELLS_PER_HASH;
            int oldest = first;
            for (int cell = first; cell < first + CELLS_PER_HASH; cell++) {
                long position = cells[cell] >>> TAG_BITS;
                if ((byte) cells[cell] == (byte) hash && position >= end - capacity) {
                    ByteBuffer row = at(position);
                    int start = row.position() + HEADER_BYTES;
                    if (row.getLong() == generation
                            && Arrays.equals(row.array(), start, start + row.getShort(), key, 0, key.length)) {
                        return cell;
                    }
                }
                oldest = cells[cell] < cells[oldest] ? cell : oldest;
            }
            return ~oldest;
        }

        private ByteBuffer at(long position) {
            int index = (int) (position / CHUNK_BYTES % chunks.length);
            if (chunks[index] == null) {
                chunks[index] = ByteBuffer.allocate(CHUNK_BYTES);
                count(CHUNK_BYTES);
            }
            return chunks[index].position((int) (position % CHUNK_BYTES));
        }
    }
}
