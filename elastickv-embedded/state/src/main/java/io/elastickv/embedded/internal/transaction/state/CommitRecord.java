package io.elastickv.embedded.internal.transaction.state;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.TransactionId;
import java.util.List;

/**
 * The record that a transaction has committed.
 *
 * @param slots the prepared slots, which may not have applied their writes yet
 * @param millis the log time of the commit
 */
public record CommitRecord(TransactionId id, List<Integer> slots, long millis) implements Writable {

    @Override
    public void writeTo(ByteWriter out) {
        out.put(id)
                .putVarint(slots.size())
                .putEach(slots, slot -> out.putVarint(slot))
                .putLong(millis);
    }

    public static CommitRecord read(ByteReader in) {
        return new CommitRecord(
                TransactionId.read(in),
                in.getList(in.getCount(1), () -> in.getVarint(KeySlot.COUNT - 1)),
                in.getLong());
    }
}
