package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.SlotNumber;
import io.elastickv.embedded.internal.command.field.Ticket;
import java.util.List;

/**
 * The commands of locks, semaphores, elections and ephemeral entries (ADR 0032). All commands except
 * {@link LeaseCommand} need cluster version 3.
 */
public sealed interface CoordinationCommand extends Command.OnSlot
        permits LeaseCommand,
                CoordinationCommand.Acquire,
                CoordinationCommand.Release,
                CoordinationCommand.Renew,
                CoordinationCommand.EndSession,
                CoordinationCommand.ForceRelease,
                CoordinationCommand.PutEphemeral,
                CoordinationCommand.Settle {

    /** The maximum length of the value with which a candidate campaigns in an election. */
    int MAX_VALUE_BYTES = 4096;

    /** Applies each kind of command. */
    interface Handler {
        CommandResult apply(LeaseCommand command);

        CommandResult apply(Acquire command);

        CommandResult apply(Release command);

        CommandResult apply(Renew command);

        CommandResult apply(EndSession command);

        CommandResult apply(ForceRelease command);

        CommandResult apply(PutEphemeral command);

        CommandResult apply(Settle command);
    }

    CommandResult applyTo(Handler handler);

    /**
     * Adds a request (a ticket) to the queue of a lock. Also creates or renews the session's lease in the lock's slot.
     * The result is {@link CoordinationResult.Leased}.
     *
     * @param waits whether the request waits in the queue if the permits are not free. If false, the request is refused
     *     in that case.
     * @param value the value that the observers of an election see while this request is the lock's oldest holder
     */
    record Acquire(int slot, long session, Ticket ticket, byte[] name, boolean waits, byte[] value)
            implements CoordinationCommand, KeyUse.None {
        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(64);
            out.putVarint(slot).putLong(session).put(ticket);
            out.putBytes(name).putBoolean(waits).putBytes(value);
        }
    }

    /** Removes a ticket of a session, if the ticket exists. The result is {@link CommandResult.Done}. */
    record Release(int slot, long session, long ticket) implements CoordinationCommand {
        @Override
        public KeyUse keyUse() {
            return KeyUse.ofLookups(lookups -> lookups.entryOfTicket(session, slot, ticket));
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(65);
            out.putVarint(slot).putLong(session).putLong(ticket);
        }
    }

    /**
     * Renews the lease of a lock session in the given slots. The shard skips the slots that it does not own. The result
     * is {@link CoordinationResult.Renewed}.
     *
     * @param tickets the IDs of the tickets that the session relies on, each with its slot
     */
    record Renew(int slot, long session, List<SlotNumber> tickets) implements CoordinationCommand {
        @Override
        public KeyUse keyUse() {
            return KeyUse.ofLookups(lookups -> lookups.entriesOfSession(session, tickets));
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(66);
            SlotNumber.writeAll(out.putVarint(slot).putLong(session), tickets);
        }
    }

    /**
     * Removes all lock requests (tickets) of a session from the given slots. The shard skips the slots that it does not
     * own. The result is {@link CommandResult.Covered}.
     *
     * @param records the slots in which to end the session. Each slot comes with the version of the last lease renewal
     *     that the sender has seen there. If the session has been renewed in a slot since then, the session stays alive
     *     in that slot. To end the session regardless of renewals, pass {@link #ANY_VERSION} as the version.
     */
    record EndSession(int slot, long session, List<SlotNumber> records) implements CoordinationCommand {
        public static final long ANY_VERSION = 0;

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofLookups(lookups -> lookups.entriesOfSession(session, records));
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(67);
            SlotNumber.writeAll(out.putVarint(slot).putLong(session), records);
        }
    }

    /**
     * Takes a lock away from all its holders. The result is a {@link CommandResult.Count} with the number of holders.
     */
    record ForceRelease(int slot, byte[] name) implements CoordinationCommand, KeyUse.None {
        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(68);
            out.putVarint(slot).putBytes(name);
        }
    }

    /**
     * Writes an ephemeral entry: a key whose value is tied to a ticket of a lock session. When the ticket ends, the
     * written value is deleted.
     *
     * <p>The result is normally {@link CoordinationResult.Leased}, with the value's version as the token. If a
     * transaction has locked the key, the result is {@link CommandResult.Blocked}.
     */
    record PutEphemeral(int slot, long session, Ticket ticket, byte[] key, byte[] value)
            implements CoordinationCommand {
        public PutEphemeral {
            CommandLimits.checkKey(key);
            CommandLimits.checkValue(value);
        }

        /** Returns the write that this command performs. */
        public Command.Put put() {
            return new Command.Put(key, value, Precondition.ALWAYS, ExpiryChange.NEVER, false);
        }

        @Override
        public KeyUse keyUse() {
            return KeyUse.ofStep(put());
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(69);
            out.putVarint(slot).putLong(session).put(ticket).putBytes(key).putBytes(value);
        }
    }

    /**
     * Carries out postponed work in a slot. The result is {@link CommandResult.Done}. The work consists of:
     *
     * <ul>
     *   <li>Deleting an ephemeral entry whose key a transaction had locked.
     *   <li>Freeing the permits of a former lock holder, once no prepared transaction relies on that holder.
     *   <li>Granting a lock to waiters after the request ahead of them has expired. Only requests that were made under
     *       cluster version 2 need this extra step when they expire.
     * </ul>
     */
    record Settle(int slot) implements CoordinationCommand {
        @Override
        public KeyUse keyUse() {
            return KeyUse.ofLookups(KeyUse.Lookups::orphanedEntries);
        }

        @Override
        public CommandResult applyTo(Handler handler) {
            return handler.apply(this);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(70);
            out.putVarint(slot);
        }
    }

    /** Reads the fields of the command with the given type code. */
    static CoordinationCommand read(int type, ByteReader in) {
        return switch (type) {
            case 45 -> LeaseCommand.read(in);
            case 64 ->
                new Acquire(
                        Fields.slot(in),
                        in.getLong(),
                        Ticket.read(in),
                        in.getBytes(LeaseCommand.MAX_NAME_BYTES),
                        in.getBoolean(),
                        in.getBytes(MAX_VALUE_BYTES));
            case 65 -> new Release(Fields.slot(in), in.getLong(), in.getLong());
            case 66 -> new Renew(Fields.slot(in), in.getLong(), SlotNumber.readAll(in));
            case 67 -> new EndSession(Fields.slot(in), in.getLong(), SlotNumber.readAll(in));
            case 68 -> new ForceRelease(Fields.slot(in), in.getBytes(LeaseCommand.MAX_NAME_BYTES));
            case 69 ->
                new PutEphemeral(Fields.slot(in), in.getLong(), Ticket.read(in), Fields.key(in), Fields.value(in));
            case 70 -> new Settle(Fields.slot(in));
            default -> throw new MalformedMessageException("unknown command type " + type);
        };
    }
}
