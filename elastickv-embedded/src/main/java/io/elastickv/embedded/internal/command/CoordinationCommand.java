package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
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

    /**
     * Adds a ticket to the queue of a lock, and creates or renews the session's record in the slot. The result is
     * {@link CoordinationResult.Leased}.
     *
     * @param waits whether the ticket stays in the queue if other tickets hold the permits
     * @param value the value that observers see while the ticket is the first holder
     */
    record Acquire(int slot, long session, Ticket ticket, byte[] name, boolean waits, byte[] value)
            implements CoordinationCommand {
        @Override
        public int type() {
            return 64;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot).putLong(session).put(ticket);
            out.putBytes(name).putBoolean(waits).putBytes(value);
        }
    }

    /** Removes a ticket of a session, if the ticket exists. The result is {@link CommandResult.Done}. */
    record Release(int slot, long session, long ticket) implements CoordinationCommand {
        @Override
        public int type() {
            return 65;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot).putLong(session).putLong(ticket);
        }
    }

    /**
     * Renews a session in those of the given slots that the shard owns. The result is
     * {@link CoordinationResult.Renewed}.
     *
     * @param tickets the IDs of the tickets that the session relies on, each with its slot
     */
    record Renew(int slot, long session, List<SlotNumber> tickets) implements CoordinationCommand {
        @Override
        public int type() {
            return 66;
        }

        @Override
        public void writeBody(ByteWriter out) {
            SlotNumber.writeAll(out.putVarint(slot).putLong(session), tickets);
        }
    }

    /**
     * Removes all tickets of a session from those of the given slots that the shard owns. The result is
     * {@link CommandResult.Covered}.
     *
     * @param records the slots, each with the version of the last renewal or with {@link #ANY_VERSION}; a record that
     *     has been renewed since is kept
     */
    record EndSession(int slot, long session, List<SlotNumber> records) implements CoordinationCommand {
        public static final long ANY_VERSION = 0;

        @Override
        public int type() {
            return 67;
        }

        @Override
        public void writeBody(ByteWriter out) {
            SlotNumber.writeAll(out.putVarint(slot).putLong(session), records);
        }
    }

    /** Takes a lock away from all its holders. The result is their {@link CommandResult.Count}. */
    record ForceRelease(int slot, byte[] name) implements CoordinationCommand {
        @Override
        public int type() {
            return 68;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot).putBytes(name);
        }
    }

    /**
     * Writes a key, and adds a ticket whose end deletes the written value. The result is
     * {@link CoordinationResult.Leased} with the value's version as the token, or {@link CommandResult.Blocked}.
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
        public int type() {
            return 69;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot).putLong(session).put(ticket).putBytes(key).putBytes(value);
        }
    }

    /**
     * Does the work in a slot that had to wait for a transaction to finish or for a version 2 ticket to expire. The
     * result is {@link CommandResult.Done}.
     */
    record Settle(int slot) implements CoordinationCommand {
        @Override
        public int type() {
            return 70;
        }

        @Override
        public void writeBody(ByteWriter out) {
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
