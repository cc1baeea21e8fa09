package io.elastickv.embedded.internal.lock.state;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.lock.state.StoredTicket.State;
import io.elastickv.embedded.internal.lock.state.TicketIndex.Name;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import io.elastickv.embedded.internal.servicestate.Waiters;
import io.elastickv.embedded.internal.transaction.state.Intents;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/**
 * Grants the locks and semaphores of a shard in the order of arrival.
 *
 * <p>Each lock has two queues, because there are two formats of lock requests. In the old format (cluster version 2),
 * each request has its own lease and is kept in a {@link LegacyTicketQueue}. In the new format, a request shares the
 * lease of its client's session and is kept in a {@link TicketIndex}. The {@code LegacyTicketQueue} issues the fencing
 * tokens for both formats.
 *
 * <p>Lock requests in the old format are always served before those in the new format. Serving them first preserves the
 * order of arrival, because a lock refuses further old-format requests while it has any new-format request.
 */
final class Locks {
    /** The maximum number of session tickets that hold or wait for one lock. */
    static final int MAX_TICKETS = 65_536;

    private final SystemEntries entries;
    private final Intents intents;
    private final Waiters waiters;
    private final LockSessions sessions;

    /** Any thread may read this map. */
    final NavigableMap<Name, TicketIndex> queues = new ConcurrentSkipListMap<>();

    /**
     * The time at which to check each lock again, by lock name. A waiter can be queued behind requests in the old
     * format (cluster version 2), which expire at fixed times. The stored time is the earliest of these expiry times,
     * because the waiter may then get its turn. A lock without such a waiter has no entry.
     */
    private final NavigableMap<Name, Long> recheckAtMillis = new TreeMap<>();

    Locks(SystemEntries entries, Intents intents, Waiters waiters, LockSessions sessions) {
        this.entries = entries;
        this.intents = intents;
        this.waiters = waiters;
        this.sessions = sessions;
    }

    /** Adds a stored ticket to the index of its lock. */
    void index(StoredTicket ticket) {
        queues.computeIfAbsent(Name.of(ticket.name()), TicketIndex::new).add(ticket);
    }

    /** Must be called after all stored tickets have been indexed. */
    void loaded() {
        queues.values().stream()
                .filter(queue -> !queue.waiters.isEmpty())
                .forEach(queue -> noteRecheck(queue, load(queue.name.bytes())));
    }

    LegacyTicketQueue load(byte[] name) {
        return LegacyTicketQueue.load(entries, Leases.keyOf(name));
    }

    CommandResult acquire(CoordinationCommand.Acquire command) {
        Ticket request = command.ticket();
        TicketIndex queue = queues.computeIfAbsent(Name.of(command.name()), TicketIndex::new);
        grant(queue);
        LegacyTicketQueue old = load(command.name());
        long oldPermits = occupiedPermits(queue.name, old);
        // Permits that a holder has released count as "free" here, even if a prepared transaction still relies on them.
        // Such permits can be granted only when that transaction finishes, but that normally takes just a moment. A
        // request for them is therefore queued instead of refused, even if the caller asked not to wait.
        boolean free =
                queue.waiters.isEmpty() && oldPermits + queue.heldPermits() + request.permits() <= request.capacity();
        long refusal = refusal(queue, old, request, free || command.waits());
        if (refusal != 0) {
            return new CoordinationResult.Leased(refusal);
        }
        sessions.open(command.session(), command.slot(), request);
        boolean atOnce = free && oldPermits + queue.occupiedPermits() + request.permits() <= request.capacity();
        long position = queue.waiters.isEmpty() ? 1 : queue.waiters.lastKey() + 1;
        StoredTicket ticket = new StoredTicket(
                command.session(),
                request,
                command.name(),
                atOnce ? State.HELD_AT_ONCE : State.WAITING,
                atOnce ? old.nextToken(entries.now(), entries.version()) : position,
                entries.version(),
                command.value());
        sessions.put(ticket);
        queues.put(queue.name, queue);
        queue.add(ticket);
        if (atOnce) {
            old.store(entries, Leases.keyOf(command.name()));
            holdersChanged(command.name());
        }
        noteRecheck(queue, old);
        return new CoordinationResult.Leased(atOnce ? ticket.number() : Ticket.WAITING);
    }

    /** Returns the status code with which a request is refused, or 0 if the request is admitted. */
    private long refusal(TicketIndex queue, LegacyTicketQueue old, Ticket request, boolean mayEnter) {
        StoredTicket first = queue.first();
        if ((first != null && first.request().capacity() != request.capacity())
                || old.live(entries.now()).stream()
                        .anyMatch(place -> place.ticket().capacity() != request.capacity())) {
            return Ticket.OTHER_CAPACITY;
        } else if (queue.waiters.size() + queue.holders.size() >= MAX_TICKETS) {
            return Ticket.QUEUE_FULL;
        }
        return mayEnter ? 0 : Ticket.ABSENT;
    }

    /** Takes a holder or waiter out of its lock, and returns the lock's queue, which the caller must {@link #grant}. */
    TicketIndex withdraw(StoredTicket ticket) {
        TicketIndex queue = Objects.requireNonNull(queues.get(Name.of(ticket.name())));
        queue.remove(ticket);
        if (ticket.state().isHeld()) {
            if (isFenced(queue.name, ticket.number())) {
                StoredTicket draining = ticket.with(State.DRAINING, ticket.number(), entries.version());
                entries.put(draining.key(), draining, 0);
                queue.add(draining);
            }
            holdersChanged(ticket.name());
        }
        return queue;
    }

    /** Grants free permits to the first waiters, and forgets the queue if the queue is empty. */
    void grant(TicketIndex queue) {
        recheckAtMillis.remove(queue.name);
        if (queue.isEmpty()) {
            queues.remove(queue.name);
        }
        if (queue.waiters.isEmpty()) {
            return;
        }
        LegacyTicketQueue old = load(queue.name.bytes());
        long oldPermits = occupiedPermits(queue.name, old);
        boolean granted = false;
        while (!queue.waiters.isEmpty()) {
            StoredTicket next = queue.waiters.firstEntry().getValue();
            Ticket request = next.request();
            if (oldPermits + queue.occupiedPermits() + request.permits() > request.capacity()) {
                break;
            }
            StoredTicket holder = next.with(
                    State.HELD_AFTER_WAIT, old.nextToken(entries.now(), entries.version()), entries.version());
            queue.remove(next);
            queue.add(holder);
            sessions.put(holder);
            granted = true;
        }
        if (granted) {
            old.store(entries, Leases.keyOf(queue.name.bytes()));
            holdersChanged(queue.name.bytes());
        }
        noteRecheck(queue, old);
    }

    /**
     * Frees the permits that former holders of the lock {@code name} still occupy, and grants them to waiters. A permit
     * stays occupied as long as a prepared (not yet finished) transaction relies on the former holder's fencing token.
     */
    void settle(byte[] name) {
        TicketIndex queue = queues.get(Name.of(name));
        if (queue == null) {
            return;
        }
        for (StoredTicket ticket : List.copyOf(queue.draining.values())) {
            if (!isFenced(queue.name, ticket.number())) {
                entries.remove(ticket.key());
                queue.remove(ticket);
            }
        }
        grant(queue);
    }

    void settle(int slot) {
        List.copyOf(queues.subMap(Name.before(slot), Name.before(slot + 1)).keySet())
                .forEach(name -> settle(name.bytes()));
    }

    /**
     * Reports the slots in which a waiter may now get its lock, because a request ahead of the waiter has expired by
     * {@code clockMillis}.
     *
     * <p>This method covers only one case: a waiter in the new request format is queued behind an expired request in
     * the old format (cluster version 2). A new-format request has no expiry time of its own, because it shares the
     * lease of its client's session.
     */
    void findUnsettled(long clockMillis, IntConsumer slots) {
        recheckAtMillis.forEach((name, millis) -> {
            if (millis <= clockMillis) {
                slots.accept(name.slot());
            }
        });
    }

    private void noteRecheck(TicketIndex queue, LegacyTicketQueue old) {
        if (!queue.waiters.isEmpty()) {
            old.live(entries.now()).forEach(place -> recheckAtMillis.merge(queue.name, place.untilMillis(), Math::min));
        }
    }

    /** Ends the grants of all holders, and returns the number of these holders. */
    int forceRelease(byte[] name) {
        LegacyTicketQueue old = load(name);
        int count = old.expireHolders(entries.now());
        if (count > 0) {
            old.store(entries, Leases.keyOf(name));
            old.places.forEach(place -> waiters.wake(place.ticket().id()));
            holdersChanged(name);
        }
        TicketIndex queue = queues.get(Name.of(name));
        if (queue != null) {
            count += queue.holders.size();
            for (StoredTicket holder : List.copyOf(queue.holders.values())) {
                withdraw(holder);
                sessions.put(holder.with(State.REVOKED, holder.number(), entries.version()));
            }
            grant(queue);
        }
        return count;
    }

    /**
     * Applies a lock command of cluster version 2.
     *
     * <p>If all requests of a lock are from cluster version 2, this command must have the same effect on the lock in
     * every future release.
     */
    CommandResult execute(LeaseCommand command) {
        byte[] key = Leases.keyOf(command.name());
        LegacyTicketQueue old = LegacyTicketQueue.load(entries, key);
        TicketIndex queue = queues.get(Name.of(command.name()));
        boolean joins = command.action() == LeaseCommand.Action.TRY || command.action() == LeaseCommand.Action.QUEUE;
        if (queue != null && joins) {
            return new CoordinationResult.Leased(Ticket.SESSION_REQUIRED);
        }
        Map<Long, Long> before = old.holders();
        long token = old.apply(command.action(), command.ticket(), entries.now(), entries.version());
        Set<Long> after = old.holders().keySet();
        // A prepared transaction may be conditional on a holder's fencing token. That holder must keep the lock until
        // the transaction has finished, so block a command that would remove the holder.
        Blocker blocker = intents.fencedBy(
                key,
                before.entrySet().stream()
                        .filter(holder -> !after.contains(holder.getKey()))
                        .map(Map.Entry::getValue)
                        .collect(Collectors.toSet()));
        if (blocker != null) {
            return new CommandResult.Blocked(blocker);
        }
        old.store(entries, key);
        after.forEach(waiters::wake);
        if (!after.equals(before.keySet())) {
            holdersChanged(command.name());
        }
        if (queue != null) {
            grant(queue);
        }
        return new CoordinationResult.Leased(token);
    }

    /** Returns the number of permits that the lock's requests of cluster version 2 hold or wait for. */
    private long occupiedPermits(Name name, LegacyTicketQueue old) {
        long permits = 0;
        for (LegacyTicketQueue.Place place : old.places) {
            if (place.untilMillis() > entries.now() || (place.token() > 0 && isFenced(name, place.token()))) {
                permits += place.ticket().permits();
            }
        }
        return permits;
    }

    private boolean isFenced(Name name, long token) {
        return intents.fencedBy(Leases.keyOf(name.bytes()), List.of(token)) != null;
    }

    private void holdersChanged(byte[] name) {
        waiters.wake(CoordinationQuery.FirstHolder.subjectOf(name));
    }
}
