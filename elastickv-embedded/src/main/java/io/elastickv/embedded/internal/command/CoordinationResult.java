package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** The results of the commands of locks, semaphores and elections. */
public sealed interface CoordinationResult extends CommandResult.OfService {

    /**
     * The result of a request for a lock or semaphore: the fencing token if the request is granted, or else a status
     * code such as {@link Ticket#WAITING}.
     */
    record Leased(long token) implements CoordinationResult {

        @Override
        public int type() {
            return 42;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putZigzag(token);
        }
    }

    /** Reads the fields of the result with the given type code. */
    static CoordinationResult read(int type, ByteReader in) {
        return switch (type) {
            case 42 -> new Leased(in.getZigzag());
            default -> throw new MalformedMessageException("unknown result type " + type);
        };
    }
}
