package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.Fields;

/**
 * Runs a query on the keys of one hidden space instead of on the visible keys (ADR 0029). The result is the result of
 * the inner query. Requires cluster version 3.
 *
 * @param query a {@link Query.Scan}, a {@link Query.CountSlots} or a {@link Query.RandomKey}
 */
public record SpaceQuery(byte space, Query query) implements Query.OnSpace {
    public SpaceQuery {
        if (space == 0 || !(query instanceof Scan || query instanceof CountSlots || query instanceof RandomKey)) {
            throw new IllegalArgumentException("query type " + query.type() + " cannot run on space " + space);
        }
        Fields.checkSpace(space);
    }

    @Override
    public Execution execution() {
        return Execution.SLOW;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(43);
        out.putByte(space).put(query);
    }

    static SpaceQuery read(ByteReader in) {
        byte space = (byte) in.getByte();
        int type = in.getByte();
        // The inner query is not read with Query.read, because nested space queries could then overflow the stack.
        return new SpaceQuery(
                space,
                switch (type) {
                    case 4 -> new Scan(in.getLong(), in.getVarint(Integer.MAX_VALUE));
                    case 8 -> new RandomKey(in.getLong());
                    case 9 -> new CountSlots(Fields.slot(in), Fields.slot(in));
                    default -> throw new MalformedMessageException("query type " + type + " cannot run on a space");
                });
    }
}
