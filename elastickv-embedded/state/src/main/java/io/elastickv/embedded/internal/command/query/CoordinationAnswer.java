package io.elastickv.embedded.internal.command.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.Ticket;
import java.util.List;

/** The results of the queries of locks, semaphores and elections. */
public sealed interface CoordinationAnswer extends SlotAnswer.OfService {

    /**
     * The state of a request for a lock or semaphore.
     *
     * @param token the fencing token, or a status code such as {@link Ticket#WAITING}
     * @param stale whether the queue contains a request whose lease has expired. Only a command can remove the expired
     *     request, because a query must not change the state.
     */
    record Turn(long token, boolean stale, String owner) implements CoordinationAnswer {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(15);
            out.putZigzag(token).putBoolean(stale).putBytes(owner.getBytes(UTF_8));
        }
    }

    /**
     * Lists the lock requests (tickets) of one session that a shard has granted or revoked.
     *
     * @param firstSlot the shard's first slot
     * @param lastSlot the shard's last slot
     * @param version the version after which the next query continues
     * @param urgent whether the shard must send this answer now, because it has news for the client's session. For
     *     example, a waiting request has been granted, or a lock has been revoked. False if the session already knows
     *     everything in the answer from the replies to its own commands.
     */
    record News(int firstSlot, int lastSlot, long version, boolean urgent, List<TicketState> tickets)
            implements CoordinationAnswer {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(24);
            out.putVarint(firstSlot).putVarint(lastSlot).putVarint(version).putBoolean(urgent);
            out.putVarint(tickets.size());
            tickets.forEach(each -> out.putVarint(each.slot).putLong(each.id).putZigzag(each.token));
        }
    }

    /** The fencing token of a ticket, or {@link Ticket#ABSENT} if the ticket has been revoked. */
    record TicketState(int slot, long id, long token) {}

    /** A holder of a lock or semaphore. */
    record Holder(long token, int permits, String owner, byte[] value) implements CoordinationAnswer {
        /** The answer for a lock that has no holder. */
        public static final Holder NONE = new Holder(0, 0, "", new byte[0]);

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(25);
            writeBody(out);
        }

        /** Writes the fields without the type code, for use inside another record. */
        void writeBody(ByteWriter out) {
            out.putVarint(token)
                    .putVarint(permits)
                    .putBytes(owner.getBytes(UTF_8))
                    .putBytes(value);
        }

        private static Holder read(ByteReader in) {
            return new Holder(
                    in.getVarint(),
                    in.getVarint(Integer.MAX_VALUE),
                    Fields.owner(in),
                    in.getBytes(CoordinationCommand.MAX_VALUE_BYTES));
        }
    }

    /** Describes a lock or semaphore: the holders, with the oldest holder first, and the number of waiting requests. */
    record Lock(byte[] name, int waiters, List<Holder> holders) {
        private void write(ByteWriter out) {
            out.putBytes(name).putVarint(waiters).putVarint(holders.size());
            holders.forEach(holder -> holder.writeBody(out));
        }

        private static Lock read(ByteReader in) {
            return new Lock(
                    in.getBytes(LeaseCommand.MAX_NAME_BYTES),
                    in.getVarint(Integer.MAX_VALUE),
                    in.getList(in.getCount(4), () -> Holder.read(in)));
        }
    }

    /** A page of locks, and the position at which the next page starts. */
    record Locks(List<Lock> locks, int nextSlot, byte[] afterName) implements CoordinationAnswer {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(26);
            out.putVarint(locks.size()).putEach(locks, lock -> lock.write(out));
            out.putVarint(nextSlot).putBytes(afterName);
        }
    }

    /** Reads the fields of the query result with the given type code. */
    static CoordinationAnswer read(int type, ByteReader in) {
        return switch (type) {
            case 15 -> new Turn(in.getZigzag(), in.getBoolean(), Fields.owner(in));
            case 24 ->
                new News(
                        Fields.slot(in),
                        Fields.slot(in),
                        in.getVarint(),
                        in.getBoolean(),
                        in.getList(
                                in.getCount(10), () -> new TicketState(Fields.slot(in), in.getLong(), in.getZigzag())));
            case 25 -> Holder.read(in);
            case 26 ->
                new Locks(
                        in.getList(in.getCount(3), () -> Lock.read(in)),
                        in.getVarint(ScanPosition.SLOTS),
                        in.getBytes(LeaseCommand.MAX_NAME_BYTES));
            default -> throw new MalformedMessageException("unknown query result type " + type);
        };
    }
}
