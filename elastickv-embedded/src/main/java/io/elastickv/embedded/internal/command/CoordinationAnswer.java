package io.elastickv.embedded.internal.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** The results of the queries of locks, semaphores and elections. */
public sealed interface CoordinationAnswer extends SlotAnswer.OfService {

    /**
     * The state of a request for a lock or semaphore.
     *
     * @param token the fencing token, or a status code such as {@link Ticket#WAITING}
     * @param stale whether the lock lease of any request in the queue has expired. A query cannot remove the expired
     *     request, so a command is needed for that.
     */
    record Turn(long token, boolean stale, String owner) implements CoordinationAnswer {

        @Override
        public int type() {
            return 15;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putZigzag(token).putBoolean(stale).putBytes(owner.getBytes(UTF_8));
        }
    }

    /** Reads the fields of the query result with the given type code. */
    static CoordinationAnswer read(int type, ByteReader in) {
        return switch (type) {
            case 15 -> new Turn(in.getZigzag(), in.getBoolean(), Fields.owner(in));
            default -> throw new MalformedMessageException("unknown query result type " + type);
        };
    }
}
