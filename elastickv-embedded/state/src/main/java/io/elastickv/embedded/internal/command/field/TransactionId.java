package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * Identifies one attempt of a transaction.
 *
 * @param beganMillis the start time of the transaction's first attempt; in a conflict, the younger transaction yields
 * @param primarySlot the slot in which the transaction is committed or aborted
 * @param deadlineMillis the time after which the attempt can no longer commit. The shard that decides the transaction's
 *     outcome compares this deadline with the timestamps of its Raft log entries, not with a node's clock. If the
 *     attempt is aborted, that shard needs to remember the abort only until the deadline, because a later commit is
 *     rejected anyway.
 */
public record TransactionId(long beganMillis, long random, int primarySlot, long deadlineMillis)
        implements Writable, Comparable<TransactionId> {
    /**
     * The number of low bits of the {@code random} field that are ignored when checking whether two IDs belong to the
     * same transaction attempt. One attempt can need several IDs, because it may take locks by preparing extra
     * two-phase commits before its real commit. Each of these commits has its own ID, and the low bits number them. The
     * higher bits are the same in all IDs of the attempt.
     */
    public static final int PART_BITS = 12;

    public static final int MIN_ENCODED_BYTES = 3 * Long.BYTES + 1;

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
