package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * One attempt of a transaction.
 *
 * @param beganMillis when its first attempt began: of two that meet, the younger gives way
 * @param primarySlot where it is decided
 * @param deadlineMillis after which, by that slot's log, it cannot commit; so an abort need not be remembered for
 *     longer
 */
public record TransactionId(long beganMillis, long random, int primarySlot, long deadlineMillis)
        implements Writable, Comparable<TransactionId> {
    /**
     * So many of the lowest bits of {@code random} number the parts of an attempt: its commit, and the locks that it
     * takes before.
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
