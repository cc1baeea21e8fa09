package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.Ticket;
import java.util.List;

/** The results of the commands of locks, semaphores and elections. */
public sealed interface CoordinationResult extends CommandResult.OfService {

    /**
     * The result of a request for a lock or semaphore: the fencing token if the request is granted, or else a status
     * code such as {@link Ticket#WAITING}.
     */
    record Leased(long token) implements CoordinationResult {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(42);
            out.putZigzag(token);
        }
    }

    /**
     * The result of renewing a session.
     *
     * @param lastSlot the shard's last slot; the tickets of later slots have not been renewed
     * @param lost the tickets that no longer exist
     */
    record Renewed(int lastSlot, List<SlotNumber> lost) implements CoordinationResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(56);
            SlotNumber.writeAll(out.putVarint(lastSlot), lost);
        }
    }
}
