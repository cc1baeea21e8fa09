package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * Identifies one attempt of a transaction.
 *
 * @param beganMillis the start time of the transaction's first attempt; in a conflict, the younger transaction yields
 * @param primarySlot the slot in which the transaction is committed or aborted
 * @param deadlineMillis the log time of the primary slot after which the attempt cannot commit; the record of an abort
 *     is needed only until this time
 */
public record TransactionId(long beganMillis, long random, int primarySlot, long deadlineMillis)
        implements Writable, Comparable<TransactionId> {
    /**
     * One attempt to run a transaction uses several IDs: the ID of its commit differs from the IDs of the locks that it
     * takes before the commit. The {@code random} values of these IDs may differ only in this number of lowest bits.
     */
    public static final int PART_BITS = 12;

    public boolean isOfSameAttempt(TransactionId other) {
        return beganMillis == other.beganMillis && random >> PART_BITS == other.random >> PART_BITS;
    }

    @Override
    public int compareTo(TransactionId other) {
        return beganMillis != other.beganMillis
                ? Long.compare(beganMillis, other.beganMillis)
                : Long.compare(random, other.random);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putLong(beganMillis).putLong(random).putVarint(primarySlot).putLong(deadlineMillis);
    }

    public static TransactionId read(ByteReader in) {
        return new TransactionId(in.getLong(), in.getLong(), Fields.slot(in), in.getLong());
    }
}
