package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * Identifies one attempt of a transaction.
 *
 * @param beganMillis the start time of the transaction's first attempt; in a conflict, the younger transaction yields
 * @param primarySlot the slot in which the transaction is committed or aborted
 * @param deadlineMillis the time after which the attempt cannot commit. The clock is the Raft log's timestamps in the
 *     shard that records the commit or abort. A record of an abort is needed only until this deadline, because no
 *     commit can follow later.
 */
public record TransactionId(long beganMillis, long random, int primarySlot, long deadlineMillis)
        implements Writable, Comparable<TransactionId> {
    /**
     * The number of low bits of the {@code random} field that may differ between the IDs of one transaction attempt. An
     * attempt has several IDs, because the locks that are taken before the commit use a different ID than the commit
     * itself.
     */
    public static final int PART_BITS = 12;

    static final int MIN_ENCODED_BYTES = 3 * Long.BYTES + 1;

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
