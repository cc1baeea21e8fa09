package io.elastickv.embedded.internal.lock.state;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Stores a lock's last fencing token and its queue of requests (tickets) in the old format of cluster version 2. The
 * holders come first in the queue, followed by the waiters.
 *
 * <p>In the old format, each lock request has its own lease. Whether a lease has expired is decided by the timestamps
 * in the shard's log.
 */
final class LegacyTicketQueue implements Writable {
    /**
     * Converts a time in milliseconds to a fencing token. Tokens must keep growing even after a lock's entry, which
     * remembers the last token, has been deleted. Deriving the tokens from the time ensures this.
     */
    private static final long TOKENS_PER_MILLI = 1_000;

    private static final int MAX_TICKETS = 1_024;

    /** The time after the end of the last lease at which an abandoned entry is deleted. */
    private static final long ABANDONED_MILLIS = 3_600_000;

    record Place(Ticket ticket, long untilMillis, long token) {}

    final List<Place> places = new ArrayList<>();
    private long lastToken;

    static LegacyTicketQueue read(ByteReader in) {
        LegacyTicketQueue queue = new LegacyTicketQueue();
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

    /** Applies an action, and returns the fencing token or the status code that the ticket has afterwards. */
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
        grant(now, version);
        if (action == LeaseCommand.Action.TRY) {
            places.removeIf(place -> place.ticket.id() == ticket.id() && place.token == Ticket.WAITING);
        }
        return find(ticket.id()).map(Place::token).orElse(refusal);
    }

    private void grant(long now, long version) {
        long taken = 0;
        for (int i = 0; i < places.size(); i++) {
            Place place = places.get(i);
            taken += place.ticket.permits();
            if (place.token == Ticket.WAITING && taken <= place.ticket.capacity()) {
                places.set(i, new Place(place.ticket, place.untilMillis, nextToken(now, version)));
            }
        }
    }

    /** Issues a fencing token. */
    long nextToken(long now, long version) {
        lastToken = Math.max(lastToken + 1, Math.max(now * TOKENS_PER_MILLI, version));
        return lastToken;
    }

    /** Returns the tickets whose leases have not ended. */
    List<Place> live(long now) {
        return places.stream().filter(place -> place.untilMillis > now).toList();
    }

    /** Ends the leases of all holders, and returns the number of these holders. */
    int expireHolders(long now) {
        int before = live(now).size();
        places.replaceAll(place -> place.token == Ticket.WAITING
                ? place
                : new Place(place.ticket, Math.min(now, place.untilMillis), place.token));
        return before - live(now).size();
    }

    /** Loads the entry with the given key, or returns an empty queue if there is no such entry. */
    static LegacyTicketQueue load(SystemEntries entries, byte[] key) {
        LegacyTicketQueue queue = entries.find(key, LegacyTicketQueue::read);
        return queue == null ? new LegacyTicketQueue() : queue;
    }

    /** Writes the entry, or removes the entry if it is no longer needed. */
    void store(SystemEntries entries, byte[] key) {
        if (obsoleteAtMillis() <= entries.now()) {
            entries.remove(key);
        } else {
            entries.put(key, this, obsoleteAtMillis());
        }
    }

    Optional<Place> find(long ticket) {
        return places.stream().filter(place -> place.ticket.id() == ticket).findFirst();
    }

    /** Returns the fencing tokens of the holders by ticket ID. */
    Map<Long, Long> holders() {
        Map<Long, Long> tokens = new HashMap<>();
        places.stream()
                .filter(place -> place.token != Ticket.WAITING)
                .forEach(place -> tokens.put(place.ticket.id(), place.token));
        return tokens;
    }

    /**
     * Returns the time from which this entry may be deleted. Two conditions must hold by then:
     *
     * <ul>
     *   <li>All leases in the entry ended at least {@link #ABANDONED_MILLIS} ago.
     *   <li>The entry's last fencing token is no longer needed. A new token is never smaller than the current time in
     *       microseconds. From {@link #millisAboveTokens} on, the time alone therefore guarantees that new tokens are
     *       larger than the last one.
     * </ul>
     */
    private long obsoleteAtMillis() {
        return places.stream()
                .mapToLong(place -> place.untilMillis + ABANDONED_MILLIS)
                .reduce(millisAboveTokens(), Math::max);
    }

    /** Returns the earliest time that yields a token larger than all tokens issued so far. */
    long millisAboveTokens() {
        return lastToken / TOKENS_PER_MILLI + 1;
    }
}
