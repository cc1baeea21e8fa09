package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.util.List;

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

    /**
     * The result of adding a ticket to a session.
     *
     * @param token the fencing token, or a status code such as {@link Ticket#WAITING}
     * @param recordCreated the version at which the session's record in the slot was created, or 0 if the ticket was
     *     refused
     */
    record Admitted(long token, long recordCreated) implements CoordinationResult {
        @Override
        public int type() {
            return 56;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putZigzag(token).putVarint(recordCreated);
        }
    }

    /**
     * The result of renewing a session.
     *
     * @param lastSlot the shard's last slot; the records of later slots have not been renewed
     * @param lost the records that no longer exist
     */
    record Renewed(int lastSlot, List<SlotVersion> lost) implements CoordinationResult {
        @Override
        public int type() {
            return 57;
        }

        @Override
        public void writeBody(ByteWriter out) {
            SlotVersion.writeAll(out.putVarint(lastSlot), lost);
        }
    }

    /** Reads the fields of the result with the given type code. */
    static CoordinationResult read(int type, ByteReader in) {
        return switch (type) {
            case 42 -> new Leased(in.getZigzag());
            case 56 -> new Admitted(in.getZigzag(), in.getVarint());
            case 57 -> new Renewed(Fields.slot(in), SlotVersion.readAll(in));
            default -> throw new MalformedMessageException("unknown result type " + type);
        };
    }
}
