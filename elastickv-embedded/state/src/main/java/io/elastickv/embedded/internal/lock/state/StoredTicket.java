package io.elastickv.embedded.internal.lock.state;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Ticket;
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
         * The request no longer holds the lock, but its permits cannot be granted to a waiter yet. A transaction was
         * prepared on the condition that this request holds the lock, so the permits stay reserved until that
         * transaction finishes.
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
         * Returns whether a ticket in this state is still part of the client session that created it. (A ticket is a
         * lock request or the ownership of an ephemeral entry.)
         *
         * <p>The result is false only for {@code DRAINING} and {@code ORPHANED}. A ticket in these states has ended,
         * but stays stored until a prepared transaction finishes. The session may end before then.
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
     * <p>One lock request is stored twice in the following case. A client holds a lock, and a transaction is prepared
     * on the condition that the client holds it. Someone then releases the lock by force. A {@code REVOKED} entry now
     * remains until the client has been notified, and a separate {@code DRAINING} entry keeps waiters out until the
     * transaction has finished.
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
