package io.elastickv.redis.internal.hyperloglog;

import java.io.ByteArrayOutputStream;

/**
 * Reads and writes the sparse encoding, in which each run describes consecutive registers of equal rank.
 *
 * <pre>
 * 00llllll            1 to 64 empty registers
 * 01llllll llllllll   1 to 16,384 empty registers
 * 1rrrrrll            1 to 4 registers with a rank from 1 to 32
 * </pre>
 *
 * <p>The fields hold the length and the rank minus one. An instance is a cursor over the runs of a sketch.
 */
final class Runs {

    static final int MAX_RANK = 32;
    static final int MAX_RANKED_LENGTH = 4;

    private static final int MAX_SHORT_LENGTH = 64;
    private static final int LONG_FLAG = 0x40;
    private static final int RANK_FLAG = 0x80;

    private final byte[] sketch;

    /** The offsets of the current run's first byte, and of the byte after the run. */
    int start;

    int end;

    /** The number of registers that the cursor has passed before the current run. */
    int first;

    int length;
    int rank;

    /** Creates a cursor before the run that starts at {@code offset}. */
    Runs(byte[] sketch, int offset) {
        this.sketch = sketch;
        this.start = offset;
        this.end = offset;
    }

    /** Moves to the next run. Returns false if no complete run follows. */
    boolean next() {
        if (end == sketch.length) {
            return false;
        }
        int code = sketch[end] & 0xff;
        boolean twoBytes = (code & (RANK_FLAG | LONG_FLAG)) == LONG_FLAG;
        if (twoBytes && end + 1 == sketch.length) {
            return false;
        }
        first += length;
        start = end;
        end += twoBytes ? 2 : 1;
        if (code >= RANK_FLAG) {
            rank = ((code - RANK_FLAG) >> 2) + 1;
            length = (code & 3) + 1;
        } else {
            rank = 0;
            length = (twoBytes ? (code - LONG_FLAG) << Byte.SIZE | (sketch[start + 1] & 0xff) : code) + 1;
        }
        return true;
    }

    /** Writes a run in its shortest form, or nothing if the length is 0. */
    static void write(ByteArrayOutputStream out, int rank, int length) {
        if (length == 0) {
            return;
        }
        if (rank > 0) {
            out.write(ranked(rank, length));
        } else if (length <= MAX_SHORT_LENGTH) {
            out.write(length - 1);
        } else {
            out.write(LONG_FLAG | (length - 1) >> Byte.SIZE);
            out.write(length - 1);
        }
    }

    /** Returns the byte of a run of registers that are not empty. */
    static byte ranked(int rank, int length) {
        return (byte) (RANK_FLAG | (rank - 1) << 2 | (length - 1));
    }
}
