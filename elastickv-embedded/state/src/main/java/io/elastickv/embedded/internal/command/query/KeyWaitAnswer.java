package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Fields;
import java.util.List;

/**
 * The result of a {@link KeyWaitQuery}.
 *
 * @param known false if the replica does not have the complete wait set, for example after a leader change. The caller
 *     must then send all its keys again in a new wait set.
 * @param lastSlot the last of the consecutive slots that the shard owns, starting with the query's slot. The replica
 *     ignores the keys of later slots.
 * @param changed the tickets of the keys that have changed. Only the answer to a poll lists tickets.
 */
public record KeyWaitAnswer(boolean known, int lastSlot, List<Long> changed) implements SlotAnswer.OfService {
    @Override
    public void writeTo(ByteWriter out) {
        out.putType(42);
        out.putBoolean(known).putVarint(lastSlot);
        out.putVarint(changed.size()).putEach(changed, ticket -> out.putVarint(ticket));
    }

    static KeyWaitAnswer read(ByteReader in) {
        return new KeyWaitAnswer(in.getBoolean(), Fields.slot(in), in.getList(in.getCount(1), () -> in.getVarint()));
    }
}
