package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.Ticket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The holders of a lock or semaphore, and behind them those who wait. */
final class TicketQueue implements Writable {
    /** Tokens are times in microseconds, so they also grow where nothing is left of the earlier ones. */
    private static final long TOKENS_PER_MILLI = 1_000;

    private static final int MAX_TICKETS = 1_024;

    /** A queue whose nodes have all gone is deleted so long after its last lease. */
    private static final long ABANDONED_MILLIS = 3_600_000;

    record Place(Ticket ticket, long untilMillis, long token) {}

    final List<Place> places = new ArrayList<>();
    private long lastToken;

    static TicketQueue read(ByteReader in) {
        TicketQueue queue = new TicketQueue();
        queue.lastToken = in.getVarint();
        queue.places.addAll(
                in.getList(in.getCount(8), () -> new Place(Ticket.read(in), in.getVarint(), in.getVarint())));
        return queue;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putVarint(lastToken).putVarint(places.size());
        places.forEach(
                place -> out.put(place.ticket).putVarint(place.untilMillis).putVarint(place.token));
    }

    /** Returns the token of the ticket afterwards, or what stands for none. */
    long apply(LeaseCommand.Action action, Ticket ticket, long now, long version) {
        places.removeIf(place -> place.untilMillis <= now
                || (action == LeaseCommand.Action.RELEASE && place.ticket.id() == ticket.id()));
        places.replaceAll(place -> place.ticket.id() == ticket.id()
                ? new Place(place.ticket, now + ticket.leaseMillis(), place.token)
                : place);
        long refusal = Ticket.ABSENT;
        if ((action == LeaseCommand.Action.TRY || action == LeaseCommand.Action.QUEUE)
                && find(ticket.id()).isEmpty()) {
            if (!places.isEmpty() && places.get(0).ticket.capacity() != ticket.capacity()) {
                refusal = Ticket.OTHER_CAPACITY;
            } else if (places.size() >= MAX_TICKETS) {
                refusal = Ticket.QUEUE_FULL;
            } else {
                places.add(new Place(ticket, now + ticket.leaseMillis(), Ticket.WAITING));
            }
        }
        grant(Math.max(now * TOKENS_PER_MILLI, version));
        if (action == LeaseCommand.Action.TRY) {
            places.removeIf(place -> place.ticket.id() == ticket.id() && place.token == Ticket.WAITING);
        }
        return find(ticket.id()).map(Place::token).orElse(refusal);
    }

    private void grant(long leastToken) {
        long taken = 0;
        for (int i = 0; i < places.size(); i++) {
            Place place = places.get(i);
            taken += place.ticket.permits();
            if (place.token == Ticket.WAITING && taken <= place.ticket.capacity()) {
                lastToken = Math.max(lastToken + 1, leastToken);
                places.set(i, new Place(place.ticket, place.untilMillis, lastToken));
            }
        }
    }

    Optional<Place> find(long ticket) {
        return places.stream().filter(place -> place.ticket.id() == ticket).findFirst();
    }

    /** The tokens by ticket. */
    Map<Long, Long> holders() {
        Map<Long, Long> tokens = new HashMap<>();
        places.stream()
                .filter(place -> place.token != Ticket.WAITING)
                .forEach(place -> tokens.put(place.ticket.id(), place.token));
        return tokens;
    }

    /** From when on the entry is not needed: also the next token is larger without it. */
    long obsoleteAtMillis() {
        return places.stream()
                .mapToLong(place -> place.untilMillis + ABANDONED_MILLIS)
                .reduce(millisAboveTokens(), Math::max);
    }

    /** The earliest time that gives a larger token than all so far. */
    long millisAboveTokens() {
        return lastToken / TOKENS_PER_MILLI + 1;
    }
}
