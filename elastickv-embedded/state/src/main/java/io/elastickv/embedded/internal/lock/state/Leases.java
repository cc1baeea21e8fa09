package io.elastickv.embedded.internal.lock.state;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.lock.state.StoredTicket.State;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import io.elastickv.embedded.internal.servicestate.Waiters;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.transaction.state.Intents;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Applies the commands and answers the queries of everything that a shard keeps under a lease: locks, semaphores,
 * elections (ADR 0032) and ephemeral entries (ADR 0032). Unless a method says otherwise, the method must be called on
 * the apply thread.
 */
public final class Leases {
    private static final CommandResult DONE = new CommandResult.Done();

    private final SystemEntries entries;
    private final LockSessions sessions;
    private final Locks locks;
    private final EphemeralEntries ephemeral;
    private final LockQueries queries;

    /** Builds the indexes from the stored entries. */
    public Leases(SystemEntries entries, Intents intents, Waiters waiters) {
        this.entries = entries;
        this.sessions = new LockSessions(entries, waiters);
        this.locks = new Locks(entries, intents, waiters, sessions);
        this.ephemeral = new EphemeralEntries(entries, intents, sessions);
        this.queries = new LockQueries(entries, locks);
        entries.keys(ReservedKeys.TICKET).forEach(key -> index(entries.get(key, StoredTicket::read)));
        locks.loaded();
        intents.onFenceReleased(key -> {
            if (!locks.queues.isEmpty()) {
                locks.settle(nameOf(key));
            }
        });
    }

    /** Returns the number of the sessions' requests that wait for a lock. */
    public int countWaiters(byte[] name) {
        TicketIndex queue = locks.queues.get(TicketIndex.Name.of(name));
        return queue == null ? 0 : queue.waiters.size();
    }

    private void index(StoredTicket ticket) {
        if (ticket.state().belongsToSession()) {
            sessions.index(ticket);
        }
        if (isQueued(ticket) || ticket.state() == State.DRAINING) {
            locks.index(ticket);
        } else if (ticket.state() == State.ORPHANED) {
            ephemeral.index(ticket);
        }
    }

    private static boolean isQueued(StoredTicket ticket) {
        return ticket.state() == State.WAITING || ticket.state().isHeld();
    }

    /**
     * Copies the elapsed time of each lease from {@code before}, the object that this object replaces after a shard
     * split. Without the copy, a split would reset the timers to zero, and every lease would expire late.
     */
    public void continueFrom(Leases before) {
        sessions.continueFrom(before.sessions);
    }

    /**
     * Returns the internal key under which the lock {@code name} is stored. A fenced write (a write that requires the
     * lock) uses this key to check that the lock is still held. The key is in the same slot as the lock's name. A hash
     * tag in the name can thus place the lock in the same slot as the keys that it protects.
     */
    public static byte[] keyOf(byte[] name) {
        return ReservedKeys.system(ReservedKeys.QUEUE, KeySlot.of(name), name);
    }

    /**
     * Returns the name of the lock that is stored under {@code key}. This is the inverse of {@link #keyOf}. Returns an
     * empty name if the key is not a system key.
     */
    static byte[] nameOf(byte[] key) {
        ByteBuffer name = ReservedKeys.isSystem(key) ? ReservedKeys.nameOf(key) : ByteBuffer.allocate(0);
        byte[] bytes = new byte[name.remaining()];
        name.get(bytes);
        return bytes;
    }

    /**
     * Returns the earliest time at which it is safe to issue new fencing tokens for a lock. Tokens are computed from
     * the current time. From the returned time on, every new token is sure to exceed all the lock's earlier tokens.
     * {@code queue} is the lock's stored entry.
     */
    public static long millisAboveTokens(byte[] queue) {
        return SystemEntries.decode(queue, LegacyTicketQueue::read).millisAboveTokens();
    }

    /** Returns the keys whose current values are ephemeral. */
    public Set<ByteKey> ephemeralKeys() {
        return ephemeral.keys();
    }

    /** Returns the key of a ticket's ephemeral entry, if the ticket has one. */
    public List<byte[]> entryOfTicket(long session, int slot, long ticket) {
        return EphemeralEntries.keysOf(Stream.ofNullable(sessions.ticket(session, slot, ticket)));
    }

    /** Returns the keys of the ephemeral entries that a session has in the slots. */
    public List<byte[]> entriesOfSession(long session, List<SlotNumber> slots) {
        return EphemeralEntries.keysOf(ephemeral.ticketsOf(session, slots));
    }

    /** Returns the keys of the ephemeral entries whose session has ended. */
    public List<byte[]> orphanedEntries() {
        return ephemeral.orphanedKeys();
    }

    /**
     * Applies a command.
     *
     * @param data applies a write to an ordinary key, unless a transaction has locked the key
     */
    public CommandResult execute(CoordinationCommand command, Function<Command.Data, CommandResult> data) {
        return command.applyTo(new CoordinationCommand.Handler() {
            @Override
            public CommandResult apply(LeaseCommand lease) {
                return inSlot(command, lease.name(), () -> locks.execute(lease));
            }

            @Override
            public CommandResult apply(CoordinationCommand.Acquire acquire) {
                return inSlot(
                        command,
                        acquire.name(),
                        () -> ifNew(command, acquire.session(), acquire.ticket(), () -> locks.acquire(acquire)));
            }

            @Override
            public CommandResult apply(CoordinationCommand.PutEphemeral put) {
                return inSlot(
                        command,
                        put.key(),
                        () -> ifNew(command, put.session(), put.ticket(), () -> ephemeral.put(put, data)));
            }

            @Override
            public CommandResult apply(CoordinationCommand.Release release) {
                StoredTicket ticket = sessions.ticket(release.session(), release.slot(), release.ticket());
                end(ticket == null ? List.of() : List.of(ticket), data);
                return DONE;
            }

            @Override
            public CommandResult apply(CoordinationCommand.Renew renew) {
                return renew(renew);
            }

            @Override
            public CommandResult apply(CoordinationCommand.EndSession end) {
                return endSession(end, data);
            }

            @Override
            public CommandResult apply(CoordinationCommand.ForceRelease force) {
                return inSlot(command, force.name(), () -> new CommandResult.Count(locks.forceRelease(force.name())));
            }

            @Override
            public CommandResult apply(CoordinationCommand.Settle settle) {
                locks.settle(settle.slot());
                ephemeral.settle(settle.slot(), data);
                return DONE;
            }
        });
    }

    private static CommandResult inSlot(CoordinationCommand command, byte[] name, Supplier<CommandResult> action) {
        return KeySlot.of(name) == command.slot() ? action.get() : new CommandResult.CrossSlot();
    }

    /** Refuses a ticket whose ID is in use, because a second ticket with that ID would corrupt the indexes. */
    private CommandResult ifNew(CoordinationCommand command, long session, Ticket ticket, Supplier<CommandResult> add) {
        return sessions.ticket(session, command.slot(), ticket.id()) == null
                ? add.get()
                : new CoordinationResult.Leased(Ticket.ABSENT);
    }

    private CommandResult renew(CoordinationCommand.Renew command) {
        List<SlotNumber> lost = new ArrayList<>();
        Set<SessionRecord> records = new LinkedHashSet<>();
        for (SlotNumber ticket : command.tickets()) {
            SessionRecord record = sessions.record(command.session(), ticket.slot());
            StoredTicket stored = record == null ? null : record.tickets.get(ticket.number());
            if (stored != null && stored.state() == State.REVOKED) {
                // Tell the owner in this answer that the lock was revoked. The owner normally learns this from a long
                // poll, but that poll may be failing. The owner would then keep renewing a lock that it has lost.
                sessions.remove(stored);
                lost.add(ticket);
            } else if (record != null && stored != null) {
                records.add(record);
            } else if (ticket.slot() <= entries.lastSlot) {
                lost.add(ticket);
            }
        }
        for (SessionRecord record : records) {
            record.renew(entries);
            ephemeral.revokeReplaced(record);
        }
        return new CoordinationResult.Renewed(entries.lastSlot, lost);
    }

    private CommandResult endSession(
            CoordinationCommand.EndSession command, Function<Command.Data, CommandResult> data) {
        for (SlotNumber wanted : command.records()) {
            SessionRecord record = sessions.record(command.session(), wanted.slot());
            if (record != null
                    && (wanted.number() == CoordinationCommand.EndSession.ANY_VERSION
                            || wanted.number() == record.renewedVersion())) {
                end(List.copyOf(record.tickets.values()), data);
            }
        }
        return new CommandResult.Covered(entries.lastSlot);
    }

    /**
     * Ends the given lock requests (tickets). All of them are removed before any freed permits are granted, so that no
     * permit goes to another request that is about to end.
     */
    private void end(Collection<StoredTicket> tickets, Function<Command.Data, CommandResult> data) {
        Set<TicketIndex> changed = new LinkedHashSet<>();
        for (StoredTicket ticket : tickets) {
            sessions.remove(ticket);
            if (isQueued(ticket)) {
                changed.add(locks.withdraw(ticket));
            } else if (ticket.state() == State.EPHEMERAL) {
                ephemeral.end(ticket, data);
            }
        }
        changed.forEach(locks::grant);
    }

    /** Returns whether the lock with the given {@linkplain #keyOf key} has a holder with the given fencing token. */
    public boolean isHeld(byte[] key, long token) {
        TicketIndex queue = locks.queues.isEmpty() ? null : locks.queues.get(TicketIndex.Name.of(nameOf(key)));
        if (queue != null && queue.holders.containsKey(token)) {
            return true;
        }
        return token > 0
                && LegacyTicketQueue.load(entries, key).live(entries.now()).stream()
                        .anyMatch(place -> place.token() == token);
    }

    /** Answers a query. */
    public CoordinationAnswer answer(CoordinationQuery query, long nowMillis) {
        return switch (query) {
            case CoordinationQuery.News news -> sessions.news(news);
            case CoordinationQuery.FirstHolder first -> queries.firstHolder(first.name(), nowMillis);
            case CoordinationQuery.Locks list -> queries.list(list, nowMillis);
            case CoordinationQuery.Turn turn -> queries.turn(turn, nowMillis);
        };
    }

    /** Returns whether {@link #dueCommands} has anything to check. May be called from any thread. */
    public boolean needsChecks() {
        return !sessions.isEmpty() || ephemeral.hasOrphans();
    }

    /**
     * Updates how long each session has gone without a renewal, and returns the commands that the leader should now
     * propose, such as those that end expired sessions.
     *
     * <p>Followers must call this method too, although they get no commands. A follower that becomes the leader then
     * already knows how long each lease has run. If a new leader started counting from zero, the leases would expire
     * late.
     *
     * @param nowNanos the node's monotonic clock, read after the last command was applied
     * @param clockMillis the clock with which this replica would stamp a command
     */
    public List<CoordinationCommand> dueCommands(long nowNanos, long clockMillis, boolean leads) {
        List<CoordinationCommand> commands = new ArrayList<>(sessions.measure(nowNanos, clockMillis, leads));
        if (leads) {
            Set<Integer> slots = new TreeSet<>();
            locks.findUnsettled(clockMillis, slots::add);
            ephemeral.findUnsettled(clockMillis, slots::add);
            slots.forEach(slot -> commands.add(new CoordinationCommand.Settle(slot)));
        }
        return commands;
    }
}
