package io.elastickv.embedded.internal.eviction;

import io.elastickv.embedded.internal.shared.Hashes;
import java.util.function.LongSupplier;

/**
 * Remembers approximately when the clients of this node last used each key, in a table of fixed size. Thread-safe.
 *
 * <p>A use writes the time to two cells that the key's hash selects, and the older of the two times is the estimate.
 * Other keys that share both cells can make a key appear more recently used than it was, but never less recently.
 */
final class RecentUses {
    /** The idle time of a key that has not been used since the table was created. */
    static final int NEVER = Integer.MAX_VALUE;

    private static final long CENTISECOND_NANOS = 10_000_000L;

    /** Threads write the cells without synchronization, because a lost write only makes one estimate less exact. */
    private final int[] ticks;

    private final LongSupplier nanoTime;
    private final long startNanos;
    private final long tickNanos;

    /** Creates a table whose ticks are hundredths of a second. */
    RecentUses(int cells, LongSupplier nanoTime) {
        this(cells, CENTISECOND_NANOS, nanoTime);
    }

    /** @param cells the size of the table, which must be a power of two */
    RecentUses(int cells, long tickNanos, LongSupplier nanoTime) {
        this.tickNanos = tickNanos;
        this.ticks = new int[cells];
        this.nanoTime = nanoTime;
        this.startNanos = nanoTime.getAsLong();
    }

    /** Returns the number of cells that fit into 1/128 of a heap, but at most into 16 MiB. */
    static int cellsFor(long heapBytes) {
        return Integer.highestOneBit((int) (Math.min(heapBytes / 128, 16 << 20) / Integer.BYTES));
    }

    /** Returns the hash by which all nodes identify a key. */
    static int hash(byte[] key) {
        return Hashes.crc32c(key);
    }

    void touch(int hash) {
        int now = now();
        set(cell(hash, 0), now);
        set(cell(hash, Integer.SIZE), now);
    }

    private void set(int cell, int now) {
        // Threads that read a popular key should rarely write shared memory.
        if (ticks[cell] != now) {
            ticks[cell] = now;
        }
    }

    /** Returns the time since the last use of a key in ticks, or {@link #NEVER}. */
    int idleTime(int hash) {
        int first = ticks[cell(hash, 0)];
        int second = ticks[cell(hash, Integer.SIZE)];
        int now = now();
        return Math.max(age(first, now), age(second, now));
    }

    private static int age(int tick, int now) {
        int age = now - tick;
        return tick == 0 || age < 0 ? NEVER : age;
    }

    private int now() {
        return (int) ((nanoTime.getAsLong() - startNanos) / tickNanos + 1);
    }

    private int cell(int hash, int shift) {
        return cell(hash, shift, ticks.length);
    }

    /** Returns one of a key's two cells, for a {@code shift} of 0 or 32. */
    static int cell(int hash, int shift, int cells) {
        long mixed = hash * 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ (mixed >>> 32)) * 0xBF58476D1CE4E5B9L;
        return (int) ((mixed ^ (mixed >>> 29)) >>> shift) & (cells - 1);
    }
}
