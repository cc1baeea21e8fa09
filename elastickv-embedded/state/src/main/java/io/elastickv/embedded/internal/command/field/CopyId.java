package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * Identifies one attempt to copy a range of slots from the source shard of a merge to the target shard.
 *
 * @param from the source shard
 * @param epoch the ownership epoch that both shards have after the slots have moved
 * @param first the first slot to copy
 * @param last the last slot to copy
 * @param attempt a number that is higher than that of the source shard's earlier attempts
 */
public record CopyId(int from, long epoch, int first, int last, long attempt) implements Writable {

    public CopyId {
        Fields.checkSlots(first, last);
    }

    /** Returns whether the slot is one of the copied slots. */
    public boolean contains(int slot) {
        return first <= slot && slot <= last;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putVarint(from).putVarint(epoch).putVarint(first).putVarint(last).putVarint(attempt);
    }

    public static CopyId read(ByteReader in) {
        return new CopyId(
                in.getVarint(Integer.MAX_VALUE), in.getVarint(), Fields.slot(in), Fields.slot(in), in.getVarint());
    }
}
