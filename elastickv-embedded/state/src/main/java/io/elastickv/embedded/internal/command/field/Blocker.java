package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * Identifies a transaction that blocks another operation. The transaction locked keys of a slot in the prepare phase of
 * its two-phase commit, and still holds those locks.
 *
 * @param overdue whether the transaction has been prepared for so long that other operations may abort it
 */
public record Blocker(TransactionId transaction, int slot, boolean overdue) implements Writable {

    @Override
    public void writeTo(ByteWriter out) {
        out.put(transaction).putVarint(slot).putBoolean(overdue);
    }

    public static Blocker read(ByteReader in) {
        return new Blocker(TransactionId.read(in), Fields.slot(in), in.getBoolean());
    }
}
