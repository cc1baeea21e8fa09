package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** The queries of locks, semaphores and elections. */
public sealed interface CoordinationQuery extends SlotQuery.OfService {

    /**
     * Reads the state of a request for a lock or semaphore, and waits briefly for the request to be granted.
     * {@code ticket} is the request's ID, or 0 to read the state of the first request that holds the lock or semaphore.
     * The result is {@link CoordinationAnswer.Turn}.
     */
    record Turn(int slot, byte[] name, long ticket) implements CoordinationQuery {

        @Override
        public int type() {
            return 13;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot).putBytes(name).putLong(ticket);
        }
    }

    /** Reads the fields of the query with the given type code. */
    static CoordinationQuery read(int type, ByteReader in) {
        return switch (type) {
            case 13 -> new Turn(Fields.slot(in), in.getBytes(LeaseCommand.MAX_NAME_BYTES), in.getLong());
            default -> throw new MalformedMessageException("unknown query type " + type);
        };
    }
}
