package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.Ticket;
import java.util.List;

/**
 * Changes a lock request that has a separate lease, instead of sharing the lease of a session (ADR 0032). The result is
 * {@link CoordinationResult.Leased}.
 *
 * <p>The application's locks use this command only until cluster version 3 is active. The internal lock for evicting
 * map entries always uses this command.
 */
public record LeaseCommand(int slot, byte[] name, Action action, Ticket ticket)
        implements CoordinationCommand, KeyUse.None {
    public static final int MAX_NAME_BYTES = 1024;

    private static final List<Action> ACTIONS = List.of(Action.TRY, Action.QUEUE, Action.RENEW, Action.RELEASE);

    /**
     * The action to perform on a request for the lock or semaphore. {@code TRY} adds the request to the queue only if
     * it can be granted immediately.
     */
    public enum Action {
        TRY,
        QUEUE,
        RENEW,
        RELEASE
    }

    @Override
    public CommandResult applyTo(Handler handler) {
        return handler.apply(this);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(45);
        out.putVarint(slot).putBytes(name).putByte(ACTIONS.indexOf(action)).put(ticket);
    }

    static LeaseCommand read(ByteReader in) {
        return new LeaseCommand(Fields.slot(in), in.getBytes(MAX_NAME_BYTES), in.getOneOf(ACTIONS), Ticket.read(in));
    }
}
