package io.elastickv.redis.internal.hyperloglog;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A HyperLogLog sketch in the format of Redis. The same commands produce the same bytes as in Redis. Not thread-safe.
 *
 * <pre>
 * "HYLL" | encoding u8: 0 = dense, 1 = sparse | 3 unused bytes | cached count, 8 bytes little-endian | registers
 * </pre>
 *
 * <p>The highest bit of the cached count is set while the count is outdated. The dense encoding packs each of the
 * {@link Registers} into 6 bits, starting at the lowest bit of the first byte. The sparse encoding consists of
 * {@link Runs}. As in Redis, corrupt runs are noticed only by an operation that needs those runs.
 */
public final class Sketch {

    static final int DENSE_BITS = 6;

    private static final byte[] MAGIC = {'H', 'Y', 'L', 'L'};
    private static final int ENCODING_OFFSET = 4;
    private static final int COUNT_OFFSET = 8;
    private static final int HEADER_BYTES = 16;
    private static final byte DENSE = 0;
    private static final byte SPARSE = 1;
    private static final int DENSE_BYTES = HEADER_BYTES + Registers.COUNT * DENSE_BITS / Byte.SIZE;
    private static final int RANK_MASK = (1 << DENSE_BITS) - 1;

    /** No valid sparse sketch is longer, because a run has at most two bytes and at least one register. */
    private static final int MAX_SPARSE_BYTES = HEADER_BYTES + 2 * Registers.COUNT;

    /** The number of steps in which runs are joined after a change. Another number would give other bytes. */
    private static final int JOIN_STEPS = 5;

    private final long sparseLimitBytes;
    private byte[] bytes;

    /** Whether {@link #bytes} is still the caller's array, which must be copied before a change. */
    private boolean borrowed = true;

    private Sketch(byte[] bytes, long sparseLimitBytes) {
        this.bytes = bytes;
        this.sparseLimitBytes = sparseLimitBytes;
    }

    /**
     * Returns a sketch without elements.
     *
     * @param sparseLimitBytes the length beyond which a growing sketch changes to the dense encoding
     */
    public static Sketch empty(long sparseLimitBytes) {
        byte[] header = Arrays.copyOf(MAGIC, HEADER_BYTES);
        header[ENCODING_OFFSET] = SPARSE;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(header);
        Runs.write(out, 0, Registers.COUNT);
        return new Sketch(out.toByteArray(), sparseLimitBytes);
    }

    /** Returns the sketch in a string, or null if the string is not a sketch. The array is never modified. */
    public static @Nullable Sketch of(byte[] string, long sparseLimitBytes) {
        boolean valid = string.length >= HEADER_BYTES
                && Arrays.equals(string, 0, MAGIC.length, MAGIC, 0, MAGIC.length)
                && (string[ENCODING_OFFSET] == SPARSE
                        || (string[ENCODING_OFFSET] == DENSE && string.length == DENSE_BYTES));
        return valid ? new Sketch(string, sparseLimitBytes) : null;
    }

    /** Returns the sketch as a string. The caller must not modify the array. */
    public byte[] toBytes() {
        borrowed = true;
        return bytes;
    }

    public boolean isDense() {
        return bytes[ENCODING_OFFSET] == DENSE;
    }

    /** Returns the count in the header, which is negative if the count is outdated. */
    public long cachedCount() {
        return Murmur.littleEndian(bytes, COUNT_OFFSET, Long.BYTES);
    }

    public void cacheCount(long count) {
        ByteBuffer.wrap(writable()).order(ByteOrder.LITTLE_ENDIAN).putLong(COUNT_OFFSET, count);
    }

    public void invalidateCount() {
        cacheCount(cachedCount() | Long.MIN_VALUE);
    }

    private byte[] writable() {
        if (borrowed) {
            replaceBytes(bytes.clone());
        }
        return bytes;
    }

    private void replaceBytes(byte[] own) {
        bytes = own;
        borrowed = false;
    }

    /**
     * Adds an element, and returns whether a register has changed. The caller must then call {@link #invalidateCount}.
     *
     * @throws CorruptSketchException if this sketch is corrupt
     */
    public boolean add(byte[] element) {
        long hash = Murmur.hash(element);
        return raise(Registers.indexOf(hash), Registers.rankOf(hash));
    }

    /**
     * Adds the elements that the given registers represent. The caller must then call {@link #invalidateCount}.
     *
     * @throws CorruptSketchException if this sketch is corrupt
     */
    public void addAll(Registers registers) {
        for (int index = 0; index < Registers.COUNT; index++) {
            if (registers.get(index) > 0) {
                raise(index, registers.get(index));
            }
        }
    }

    /**
     * Adds the elements of this sketch to a union.
     *
     * @throws CorruptSketchException if this sketch is corrupt
     */
    public void addTo(Registers union) {
        if (isDense()) {
            for (int index = 0; index < Registers.COUNT; index++) {
                union.raise(index, denseRank(index));
            }
            return;
        }
        Runs run = new Runs(bytes, HEADER_BYTES);
        while (run.next() && run.first + run.length <= Registers.COUNT) {
            for (int i = 0; run.rank > 0 && i < run.length; i++) {
                union.raise(run.first + i, run.rank);
            }
        }
        if (run.first + run.length != Registers.COUNT || run.end != bytes.length) {
            throw new CorruptSketchException();
        }
    }

    /**
     * Changes to the dense encoding, unless the sketch is dense already.
     *
     * @throws CorruptSketchException if this sketch is corrupt
     */
    public void makeDense() {
        if (!isDense()) {
            Registers registers = new Registers();
            addTo(registers);
            byte[] dense = new byte[DENSE_BYTES];
            System.arraycopy(bytes, 0, dense, 0, HEADER_BYTES);
            dense[ENCODING_OFFSET] = DENSE;
            replaceBytes(dense);
            addAll(registers);
        }
    }

    private boolean raise(int index, int rank) {
        if (rank > Runs.MAX_RANK) {
            makeDense();
        }
        return isDense() ? raiseDense(index, rank) : raiseSparse(index, rank);
    }

    private int denseRank(int index) {
        int bit = index * DENSE_BITS;
        int offset = HEADER_BYTES + bit / Byte.SIZE;
        long pair = Murmur.littleEndian(bytes, offset, Math.min(2, bytes.length - offset));
        return (int) (pair >> (bit % Byte.SIZE)) & RANK_MASK;
    }

    private boolean raiseDense(int index, int rank) {
        int old = denseRank(index);
        if (old >= rank) {
            return false;
        }
        int bit = index * DENSE_BITS;
        int offset = HEADER_BYTES + bit / Byte.SIZE;
        byte[] target = writable();
        for (int flipped = (old ^ rank) << (bit % Byte.SIZE); flipped != 0; flipped >>= Byte.SIZE) {
            target[offset++] ^= (byte) flipped;
        }
        return true;
    }

    /** Divides the register's run into the registers before, the register itself, and the registers after. */
    private boolean raiseSparse(int index, int rank) {
        Runs run = new Runs(bytes, HEADER_BYTES);
        int previousStart;
        do {
            previousStart = run.start;
            if (bytes.length > MAX_SPARSE_BYTES || !run.next()) {
                throw new CorruptSketchException();
            }
        } while (run.first + run.length <= index);
        if (run.rank >= rank) {
            return false;
        }
        ByteArrayOutputStream parts = new ByteArrayOutputStream();
        Runs.write(parts, run.rank, index - run.first);
        Runs.write(parts, rank, 1);
        Runs.write(parts, run.rank, run.first + run.length - index - 1);
        int growth = parts.size() - (run.end - run.start);
        if (growth > 0 && bytes.length + growth > sparseLimitBytes) {
            makeDense();
            return raiseDense(index, rank);
        }
        splice(run.start, run.end, parts.toByteArray());
        joinRunsFrom(previousStart);
        return true;
    }

    /** Joins neighbors of equal rank among the few runs that start at an offset. */
    private void joinRunsFrom(int firstOffset) {
        int offset = firstOffset;
        for (int step = 0; step < JOIN_STEPS; step++) {
            Runs run = new Runs(bytes, offset);
            if (!run.next()) {
                return;
            }
            int rank = run.rank;
            int nextOffset = run.end;
            if (rank > 0 && run.next() && run.rank == rank && run.first + run.length <= Runs.MAX_RANKED_LENGTH) {
                splice(offset, run.end, new byte[] {Runs.ranked(rank, run.first + run.length)});
            } else {
                offset = nextOffset;
            }
        }
    }

    private void splice(int from, int to, byte[] replacement) {
        replaceBytes(ByteBuffer.allocate(bytes.length - (to - from) + replacement.length)
                .put(bytes, 0, from)
                .put(replacement)
                .put(bytes, to, bytes.length - to)
                .array());
    }
}
