package io.elastickv.embedded.internal.servicestate;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationAnswer;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.CoordinationQuery;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.Ticket;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.util.Map;
import java.util.Set;

/** The locks and semaphores of a shard, each a {@link TicketQueue} in one entry (ADR 0032). */
public final class Leases {
    private final SystemEntries entries;
    private final Intents intents;
    private final Waiters waiters;

    public Leases(SystemEntries entries, Intents intents, Waiters waiters) {
        this.entries = entries;
        this.intents = intents;
        this.waiters = waiters;
    }

    /** In the slot of the name, so that a hash tag puts a lock beside its keys. */
    public static byte[] keyOf(byte[] name) {
        return ReservedKeys.system(ReservedKeys.QUEUE, KeySlot.of(name), name);
    }

    /** The earliest time that gives a larger token than this stored queue has given. */
    public static long millisAboveTokens(byte[] queue) {
        return SystemEntries.decode(queue, TicketQueue::read).millisAboveTokens();
    }

    private TicketQueue load(byte[] key) {
        TicketQueue queue = entries.find(key, TicketQueue::read);
        return queue == null ? new TicketQueue() : queue;
    }

    public CommandResult execute(CoordinationCommand request) {
        LeaseCommand command = (LeaseCommand) request;
        if (KeySlot.of(command.name()) != command.slot()) {
            return new CommandResult.CrossSlot();
        }
        byte[] key = keyOf(command.name());
        long now = entries.now();
        TicketQueue queue = load(key);
        Map<Long, Long> removed = queue.holders();
        long token = queue.apply(command.action(), command.ticket(), now, entries.version());
        Set<Long> after = queue.holders().keySet();
        removed.keySet().removeAll(after);
        // A transaction that has checked a fence keeps its holder in place until it is decided.
        Blocker blocker = intents.fencedBy(key, removed.values());
        if (blocker != null) {
            return new CommandResult.Blocked(blocker);
        }
        if (queue.obsoleteAtMillis() <= now) {
            entries.remove(key);
        } else {
            entries.put(key, queue, queue.obsoleteAtMillis());
        }
        after.forEach(waiters::wake);
        return new CoordinationResult.Leased(token);
    }

    public boolean isHeld(byte[] key, long token) {
        return token > 0
                && load(key).places.stream()
                        .anyMatch(place -> place.token() == token && place.untilMillis() > entries.now());
    }

    public CoordinationAnswer.Turn answer(CoordinationQuery asked, long nowMillis) {
        CoordinationQuery.Turn query = (CoordinationQuery.Turn) asked;
        TicketQueue queue = load(keyOf(query.name()));
        boolean stale = queue.places.removeIf(place -> place.untilMillis() <= nowMillis);
        return (query.ticket() == 0 ? queue.places.stream().findFirst() : queue.find(query.ticket()))
                .map(place -> new CoordinationAnswer.Turn(
                        place.token(), stale, place.ticket().owner()))
                .orElse(new CoordinationAnswer.Turn(Ticket.ABSENT, stale, ""));
    }
}
