package io.elastickv.embedded.internal.servicestate;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.CommandLimits;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.Ticket;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The system entry of one ticket of a session: a request for a lock, or the ownership of an ephemeral entry.
 *
 * @param name the name of the lock, or the key of the ephemeral entry
 * @param number depends on the kind of ticket. For a waiter, the number is the position in the queue. For a holder, it
 *     is the fencing token. For an ephemeral entry, it is the version of the value.
 * @param version the version of the command that gave the ticket its state
 * @param value the value of a candidate, otherwise empty
 */
record StoredTicket(long session, Ticket request, byte[] name, State state, long number, long version, byte[] value)
        implements Writable {
    private static final List<State> STATES = List.of(State.values());

    /** The states of a ticket. The stored code of a state is its position, so the order must not change. */
    enum State {
        WAITING,
        /** Granted by the command that added the ticket. */
        HELD_AT_ONCE,
        /** Granted by a later command, so the owner has to be notified. */
        HELD_AFTER_WAIT,
        /** Ended by someone other than the owner. The ticket remains until the owner has been notified. */
        REVOKED,
        /**
         * The holder has given up or lost the lock, but a prepared transaction still relies on the holder's fencing
         * token. The holder's permits (its share of the lock) cannot go to a waiter until that transaction finishes.
         */
        DRAINING,
        /** Owns an ephemeral value. */
        EPHEMERAL,
        /**
         * The ticket has ended, but its ephemeral value cannot be deleted yet, because a prepared transaction has
         * locked the key.
         */
        ORPHANED;

        boolean isHeld() {
            return this == HELD_AT_ONCE || this == HELD_AFTER_WAIT;
        }

        /**
         * Returns whether a ticket in this state still belongs to its session. (A ticket is a lock request or the
         * ownership of an ephemeral entry.) A {@code DRAINING} or {@code ORPHANED} ticket does not: it has ended, but
         * may stay stored longer than the session.
         */
        boolean belongsToSession() {
            return this != DRAINING && this != ORPHANED;
        }
    }

    int slot() {
        return KeySlot.of(name);
    }

    long id() {
        return request.id();
    }

    /**
     * Returns the key under which this ticket is stored. The key's last byte encodes {@link State#belongsToSession}, so
     * one ticket can have two entries at once.
     *
     * <p>A ticket (a request for a lock) needs two entries if the lock is taken from its holder by force while a
     * prepared transaction relies on the lock. The {@code REVOKED} entry tells the holder that the lock is lost. The
     * {@code DRAINING} entry keeps the holder's permits from being granted to others until the transaction has
     * finished.
     */
    byte[] key() {
        ByteBuffer id = ByteBuffer.allocate(2 * Long.BYTES + 1).putLong(session).putLong(id());
        id.put((byte) (state.belongsToSession() ? 0 : 1));
        return ReservedKeys.system(ReservedKeys.TICKET, slot(), id.array());
    }

    StoredTicket with(State newState, long newNumber, long newVersion) {
        return new StoredTicket(session, request, name, newState, newNumber, newVersion, value);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putLong(session).put(request).putBytes(name).putByte(STATES.indexOf(state));
        out.putVarint(number).putVarint(version).putBytes(value);
    }

    static StoredTicket read(ByteReader in) {
        return new StoredTicket(
                in.getLong(),
                Ticket.read(in),
                in.getBytes(CommandLimits.MAX_KEY_BYTES),
                in.getOneOf(STATES),
                in.getVarint(),
                in.getVarint(),
                in.getBytes(CoordinationCommand.MAX_VALUE_BYTES));
    }
}
