package io.elastickv.embedded.internal.lock.state;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.lock.state.StoredTicket.State;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.transaction.state.Intents;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Implements ephemeral entries, which are ordinary keys whose values are tied to a lock session (ADR 0032). For each
 * such entry, the session holds a ticket, the same kind of record as for a held lock. The ticket stores the version of
 * the value. When the ticket ends, the key is deleted, but only if the key still has that version.
 *
 * <p>Several methods have a parameter named {@code data}. That function applies a write command to an ordinary key,
 * unless a transaction has locked the key.
 */
final class EphemeralEntries {
    private static final byte[] NO_VALUE = {};

    private final SystemEntries entries;
    private final Intents intents;
    private final LockSessions sessions;

    /**
     * The ephemeral entries that are due for deletion, but whose keys a transaction had locked when the deletion was
     * tried. Each map value is the stored record ({@link StoredTicket}) that names the entry's key and the version to
     * delete. The map key is the key under which that record is stored.
     */
    private final NavigableMap<byte[], StoredTicket> orphans = new ConcurrentSkipListMap<>(KeyInterval.order(false));

    EphemeralEntries(SystemEntries entries, Intents intents, LockSessions sessions) {
        this.entries = entries;
        this.intents = intents;
        this.sessions = sessions;
    }

    /** Returns the keys whose current values are ephemeral. */
    Set<ByteKey> keys() {
        return Stream.concat(
                        sessions.tickets().filter(ticket -> ticket.state() == State.EPHEMERAL),
                        orphans.values().stream())
                .filter(this::isCurrent)
                .map(ticket -> new ByteKey(ticket.name()))
                .collect(Collectors.toSet());
    }

    CommandResult put(CoordinationCommand.PutEphemeral command, Function<Command.Data, CommandResult> data) {
        CommandResult result = data.apply(command.put());
        if (!(result instanceof CommandResult.Written written)) {
            return result;
        }
        sessions.open(command.session(), command.slot(), command.ticket());
        sessions.put(new StoredTicket(
                command.session(),
                command.ticket(),
                command.key(),
                State.EPHEMERAL,
                written.version(),
                entries.version(),
                NO_VALUE));
        return new CoordinationResult.Leased(written.version());
    }

    /**
     * Checks a session's ephemeral entries in one slot. If an entry's value has been replaced or deleted, the session's
     * ticket for that entry is revoked.
     */
    void revokeReplaced(SessionRecord record) {
        record.tickets.values().stream()
                .filter(ticket -> ticket.state() == State.EPHEMERAL && !isCurrent(ticket))
                .toList()
                .forEach(ticket -> sessions.put(ticket.with(State.REVOKED, ticket.number(), entries.version())));
    }

    private boolean isCurrent(StoredTicket ticket) {
        return entries.versionOf(ticket.name()) == ticket.number();
    }

    /**
     * Deletes an ephemeral entry because its owner has released it or the owner's session has ended. The {@code ticket}
     * names the entry's key and version. If a transaction has locked the key, the deletion is postponed until the lock
     * is released.
     */
    void end(StoredTicket ticket, Function<Command.Data, CommandResult> data) {
        if (!delete(ticket, data)) {
            StoredTicket orphan = ticket.with(State.ORPHANED, ticket.number(), entries.version());
            entries.put(orphan.key(), orphan, 0);
            index(orphan);
        }
    }

    private boolean delete(StoredTicket ticket, Function<Command.Data, CommandResult> data) {
        Command.Data delete = new Command.Delete(ticket.name(), new Precondition.VersionIs(ticket.number()), false);
        return !isCurrent(ticket) || data.apply(delete) instanceof CommandResult.Written;
    }

    void index(StoredTicket orphan) {
        orphans.put(orphan.key(), orphan);
    }

    /** May be called from any thread. */
    boolean hasOrphans() {
        return !orphans.isEmpty();
    }

    void settle(int slot, Function<Command.Data, CommandResult> data) {
        for (StoredTicket orphan : List.copyOf(orphans.values())) {
            if (orphan.slot() == slot && delete(orphan, data)) {
                entries.remove(orphan.key());
                orphans.remove(orphan.key());
            }
        }
    }

    /**
     * Reports the slots in which an ephemeral value can now be deleted. The deletion of such a value was postponed
     * because a transaction had locked the key, and that lock is now gone.
     */
    void findUnsettled(long clockMillis, IntConsumer slots) {
        orphans.values().stream()
                .filter(orphan -> intents.blocker(orphan.name(), true, clockMillis) == null)
                .forEach(orphan -> slots.accept(orphan.slot()));
    }

    List<byte[]> orphanedKeys() {
        return keysOf(orphans.values().stream());
    }

    static List<byte[]> keysOf(Stream<StoredTicket> tickets) {
        return tickets.filter(ticket -> ticket.state() == State.EPHEMERAL || ticket.state() == State.ORPHANED)
                .map(StoredTicket::name)
                .toList();
    }

    Stream<StoredTicket> ticketsOf(long session, List<SlotNumber> slots) {
        return slots.stream()
                .map(SlotNumber::slot)
                .distinct()
                .flatMap(slot -> Stream.ofNullable(sessions.record(session, slot)))
                .flatMap(record -> record.tickets.values().stream());
    }
}
