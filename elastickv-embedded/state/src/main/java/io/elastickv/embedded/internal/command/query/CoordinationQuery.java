package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.Ticket;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The queries of locks, semaphores and elections. */
public sealed interface CoordinationQuery extends SlotQuery.OfService {

    /**
     * Decides whether a long poll should keep waiting. If so, returns the object that identifies the awaited change,
     * such as a change of one lock. Returns null if the result must be sent now.
     */
    default @Nullable Object awaitedSubject(QueryResult result) {
        return null;
    }

    /**
     * Reads the state of a request for a lock or semaphore, and waits briefly for the request to be granted.
     * {@code ticket} is the request's ID. With a {@code ticket} of 0, the query reads the state of the first holder
     * instead. The result is {@link CoordinationAnswer.Turn}.
     */
    record Turn(int slot, byte[] name, long ticket) implements CoordinationQuery {
        @Override
        public Execution execution() {
            return ticket != 0 ? Execution.LONG_POLL : Execution.ON_LOOP;
        }

        @Override
        public @Nullable Object awaitedSubject(QueryResult result) {
            return result instanceof CoordinationAnswer.Turn turn && turn.token() == Ticket.WAITING && !turn.stale()
                    ? ticket
                    : null;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(13);
            out.putVarint(slot).putBytes(name).putLong(ticket);
        }
    }

    /**
     * Reads which lock requests (tickets) of a session have been granted or revoked. The query goes to the shard that
     * owns {@code slot}. If there is nothing to report, the shard waits briefly for a change. The result is
     * {@link CoordinationAnswer.News}.
     *
     * <p>The caller copies {@code firstSlot}, {@code lastSlot} and {@code afterVersion} from the previous answer. The
     * shard normally reports only the changes after that version. If the shard's range of slots has changed since, the
     * shard ignores {@code afterVersion} and reports all granted and revoked lock requests.
     */
    record News(int slot, long session, int firstSlot, int lastSlot, long afterVersion) implements CoordinationQuery {
        @Override
        public Execution execution() {
            return Execution.LONG_POLL;
        }

        @Override
        public @Nullable Object awaitedSubject(QueryResult result) {
            return result instanceof CoordinationAnswer.News news && !news.urgent() ? session : null;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(24);
            out.putVarint(slot).putLong(session);
            out.putVarint(firstSlot).putVarint(lastSlot).putVarint(afterVersion);
        }
    }

    /**
     * Reads the oldest holder of a lock. If that holder's fencing token equals {@code knownToken}, the query first
     * waits briefly for the holder to change. The result is {@link CoordinationAnswer.Holder}.
     *
     * @param knownToken a fencing token, 0 for a lock without a holder, or {@link #UNKNOWN}
     */
    record FirstHolder(int slot, byte[] name, long knownToken) implements CoordinationQuery {
        public static final long UNKNOWN = -1;

        /**
         * Returns an object that identifies the lock {@code name} for queries that wait until the lock's holders
         * change. A waiting query is registered under this object, as under a map key. When the holders change, the
         * state machine uses an equal object to find and wake those queries.
         */
        public static Object subjectOf(byte[] name) {
            return ByteBuffer.wrap(name);
        }

        @Override
        public Execution execution() {
            return Execution.LONG_POLL;
        }

        @Override
        public @Nullable Object awaitedSubject(QueryResult result) {
            return result instanceof CoordinationAnswer.Holder holder && holder.token() == knownToken
                    ? subjectOf(name)
                    : null;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(25);
            out.putVarint(slot).putBytes(name).putZigzag(knownToken);
        }
    }

    /**
     * Reads a page of the locks that are in use, ordered by slot and name. The page starts in {@code slot} after
     * {@code afterName}. The result is {@link CoordinationAnswer.Locks}.
     */
    record Locks(int slot, byte[] afterName) implements CoordinationQuery {
        @Override
        public Execution execution() {
            return Execution.ON_LOOP;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(26);
            out.putVarint(slot).putBytes(afterName);
        }
    }

    /** Reads the fields of the query with the given type code. */
    static CoordinationQuery read(int type, ByteReader in) {
        return switch (type) {
            case 13 -> new Turn(Fields.slot(in), in.getBytes(LeaseCommand.MAX_NAME_BYTES), in.getLong());
            case 24 -> new News(Fields.slot(in), in.getLong(), Fields.slot(in), Fields.slot(in), in.getVarint());
            case 25 -> new FirstHolder(Fields.slot(in), in.getBytes(LeaseCommand.MAX_NAME_BYTES), in.getZigzag());
            case 26 -> new Locks(Fields.slot(in), in.getBytes(LeaseCommand.MAX_NAME_BYTES));
            default -> throw new MalformedMessageException("unknown query type " + type);
        };
    }
}
