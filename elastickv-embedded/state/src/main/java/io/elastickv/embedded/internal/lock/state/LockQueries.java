package io.elastickv.embedded.internal.lock.state;

import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer.Holder;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.lock.state.TicketIndex.Name;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Answers the queries about the holders and waiters of locks. The answers cover two kinds of lock requests. Some
 * requests belong to a session. Others were made under cluster version 2, and have leases of their own.
 */
record LockQueries(SystemEntries entries, Locks locks) {
    private static final byte[] NOTHING = {};

    /** A page ends once its locks and holders together have reached this number. */
    private static final int PAGE_ITEMS = 2_000;

    CoordinationAnswer.Turn turn(CoordinationQuery.Turn query, long nowMillis) {
        LegacyTicketQueue old = locks.load(query.name());
        boolean stale = old.places.removeIf(place -> place.untilMillis() <= nowMillis);
        if (query.ticket() == 0 && old.holders().isEmpty()) {
            Holder first = firstHolder(query.name(), nowMillis);
            if (first.token() > 0) {
                return new CoordinationAnswer.Turn(first.token(), stale, first.owner());
            }
        }
        return (query.ticket() == 0 ? old.places.stream().findFirst() : old.find(query.ticket()))
                .map(place -> new CoordinationAnswer.Turn(
                        place.token(), stale, place.ticket().owner()))
                .orElse(new CoordinationAnswer.Turn(Ticket.ABSENT, stale, ""));
    }

    Holder firstHolder(byte[] name, long nowMillis) {
        return holders(Name.of(name), locks.load(name).live(nowMillis))
                .findFirst()
                .orElse(Holder.NONE);
    }

    private Stream<Holder> holders(Name name, List<LegacyTicketQueue.Place> old) {
        TicketIndex queue = locks.queues.get(name);
        Stream<StoredTicket> ofSessions = queue == null ? Stream.empty() : queue.holders.values().stream();
        return Stream.concat(
                old.stream()
                        .filter(place -> place.token() > 0)
                        .map(place -> holder(place.token(), place.ticket(), NOTHING)),
                ofSessions.map(ticket -> holder(ticket.number(), ticket.request(), ticket.value())));
    }

    private static Holder holder(long token, Ticket request, byte[] value) {
        return new Holder(token, request.permits(), request.owner(), value);
    }

    CoordinationAnswer.Locks list(CoordinationQuery.Locks query, long nowMillis) {
        Name after = new Name(query.slot(), query.afterName());
        // Take at most PAGE_ITEMS lock names, so that the cost of a page does not depend on the number of held locks.
        NavigableSet<Name> names = new TreeSet<>();
        locks.queues.tailMap(after, false).keySet().stream().limit(PAGE_ITEMS).forEach(names::add);
        entries.keysFrom(query.slot(), ReservedKeys.QUEUE).forEach(key -> names.add(Name.of(Leases.nameOf(key))));
        List<CoordinationAnswer.Lock> page = new ArrayList<>();
        int items = 0;
        for (Name name : names.tailSet(after, false)) {
            List<LegacyTicketQueue.Place> old = locks.load(name.bytes()).live(nowMillis);
            TicketIndex queue = locks.queues.get(name);
            List<Holder> holders = holders(name, old).toList();
            int tickets = old.size() + (queue == null ? 0 : queue.waiters.size() + queue.holders.size());
            if (tickets > 0) {
                page.add(new CoordinationAnswer.Lock(name.bytes(), tickets - holders.size(), holders));
            }
            items += 1 + holders.size();
            if (items >= PAGE_ITEMS) {
                return new CoordinationAnswer.Locks(page, name.slot(), name.bytes());
            }
        }
        return new CoordinationAnswer.Locks(page, entries.lastSlot + 1, NOTHING);
    }
}
