package io.elastickv.embedded.internal.lock.state;

import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.lock.state.StoredTicket.State;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import io.elastickv.embedded.internal.servicestate.Waiters;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores a shard's lock requests (tickets), indexed by the lock session that made each request.
 *
 * <p>A session's lease is stored in a separate record. The shard keeps one such record in each slot in which the
 * session has lock requests. When the session's last request in a slot is removed, the record in that slot is removed
 * too.
 */
final class LockSessions {
    private record Position(long version, long ticket) implements Comparable<Position> {
        static Position of(StoredTicket ticket) {
            return new Position(ticket.version(), ticket.id());
        }

        @Override
        public int compareTo(Position other) {
            return version != other.version ? Long.compare(version, other.version) : Long.compare(ticket, other.ticket);
        }
    }

    private static final class Session {
        final NavigableMap<Integer, SessionRecord> records = new TreeMap<>();

        /**
         * The tickets (lock requests) to report to the session's owner, ordered by the time of their last change. These
         * are the tickets that are no longer waiting, for example because they were granted or revoked.
         */
        final NavigableMap<Position, StoredTicket> news = new TreeMap<>();
    }

    private final SystemEntries entries;
    private final Waiters waiters;
    private final NavigableMap<Long, Session> sessions = new ConcurrentSkipListMap<>();

    /** Loads the session records. The caller passes the stored tickets to {@link #index}. */
    LockSessions(SystemEntries entries, Waiters waiters) {
        this.entries = entries;
        this.waiters = waiters;
        entries.keys(ReservedKeys.SESSION).forEach(key -> add(entries.get(key, SessionRecord::read)));
    }

    private void add(SessionRecord record) {
        sessions.computeIfAbsent(record.session, id -> new Session()).records.put(record.slot, record);
    }

    /** May be called from any thread. */
    boolean isEmpty() {
        return sessions.isEmpty();
    }

    @Nullable
    SessionRecord record(long session, int slot) {
        Session found = sessions.get(session);
        return found == null ? null : found.records.get(slot);
    }

    @Nullable
    StoredTicket ticket(long session, int slot, long id) {
        SessionRecord record = record(session, slot);
        return record == null ? null : record.tickets.get(id);
    }

    Stream<StoredTicket> tickets() {
        return sessions.values().stream()
                .flatMap(session -> session.records.values().stream())
                .flatMap(record -> record.tickets.values().stream());
    }

    /** Creates or renews the session's record for a new ticket. */
    void open(long session, int slot, Ticket request) {
        SessionRecord record = record(session, slot);
        if (record == null) {
            record = new SessionRecord(session, slot, request.leaseMillis());
            add(record);
        }
        record.renew(entries);
    }

    /** Adds or replaces a ticket of a session whose record exists, and notifies the owner if necessary. */
    void put(StoredTicket ticket) {
        entries.put(ticket.key(), ticket, 0);
        index(ticket);
        if (isUrgent(ticket)) {
            waiters.wake(ticket.session());
        }
    }

    void index(StoredTicket ticket) {
        Session session = Objects.requireNonNull(sessions.get(ticket.session()));
        StoredTicket before = Objects.requireNonNull(session.records.get(ticket.slot()))
                .tickets
                .put(ticket.id(), ticket);
        if (before != null) {
            session.news.remove(Position.of(before));
        }
        if (ticket.state() != State.WAITING) {
            session.news.put(Position.of(ticket), ticket);
        }
    }

    private static boolean isUrgent(StoredTicket ticket) {
        return ticket.state() == State.HELD_AFTER_WAIT || ticket.state() == State.REVOKED;
    }

    /** Removes a ticket, and removes the session's record together with the last ticket in the slot. */
    void remove(StoredTicket ticket) {
        Session session = Objects.requireNonNull(sessions.get(ticket.session()));
        SessionRecord record = Objects.requireNonNull(session.records.get(ticket.slot()));
        entries.remove(ticket.key());
        record.tickets.remove(ticket.id());
        session.news.remove(Position.of(ticket));
        if (record.tickets.isEmpty()) {
            entries.remove(record.key());
            session.records.remove(record.slot);
        }
        if (session.records.isEmpty()) {
            sessions.remove(ticket.session());
        }
    }

    CoordinationAnswer.News news(CoordinationQuery.News query) {
        boolean sameSlots = query.firstSlot() == entries.firstSlot && query.lastSlot() == entries.lastSlot;
        long version = sameSlots ? query.afterVersion() : 0;
        boolean urgent = !sameSlots;
        List<CoordinationAnswer.TicketState> states = new ArrayList<>();
        Session session = sessions.get(query.session());
        if (session != null) {
            for (StoredTicket ticket : session.news
                    .tailMap(new Position(version, Long.MAX_VALUE), false)
                    .values()) {
                long token = ticket.state() == State.REVOKED ? Ticket.ABSENT : ticket.number();
                states.add(new CoordinationAnswer.TicketState(ticket.slot(), ticket.id(), token));
                urgent |= isUrgent(ticket);
                version = ticket.version();
            }
        }
        return new CoordinationAnswer.News(entries.firstSlot, entries.lastSlot, version, urgent, states);
    }

    /**
     * Updates how long each session has gone without a renewal. On the leader, also returns the commands that end the
     * sessions whose leases have expired.
     */
    List<CoordinationCommand> measure(long nowNanos, long clockMillis, boolean leads) {
        List<CoordinationCommand> commands = new ArrayList<>();
        sessions.forEach((id, session) -> {
            List<SlotNumber> due = new ArrayList<>();
            for (SessionRecord record : session.records.values()) {
                record.observe(nowNanos, clockMillis);
                if (leads && record.takeIfDue(nowNanos, clockMillis)) {
                    due.add(new SlotNumber(record.slot, record.renewedVersion()));
                }
            }
            if (!due.isEmpty()) {
                commands.add(new CoordinationCommand.EndSession(due.get(0).slot(), id, due));
            }
        });
        return commands;
    }

    void continueFrom(LockSessions before) {
        sessions.forEach((id, session) -> session.records.forEach((slot, record) -> {
            SessionRecord earlier = before.record(id, slot);
            if (earlier != null) {
                record.continueFrom(earlier);
            }
        }));
    }
}
