package io.elastickv.embedded.internal.transaction.state;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.servicestate.Footprint;
import java.util.List;

/**
 * The requirements and pending writes that a transaction has prepared in one slot.
 *
 * @param millis the log time of the prepare
 * @param legacy whether a command of cluster version 2 prepared the transaction. If so, the intent follows the rules of
 *     version 2 until the transaction ends.
 */
public record Intent(TransactionId id, int slot, Command.AtomicBatch batch, long millis, boolean legacy)
        implements Writable {
    /**
     * The age of a prepared transaction at which {@link Blocker#overdue} becomes true. The value must not change,
     * because it affects the results of commands, which must be equal on all replicas.
     */
    private static final long OVERDUE_MILLIS = 2_000;

    /** Returns the locks that the intent holds. */
    public Footprint footprint() {
        return Footprint.ofBatches(id, List.of(batch), legacy);
    }

    Blocker asBlocker(long nowMillis) {
        return new Blocker(id, slot, nowMillis - millis > OVERDUE_MILLIS);
    }

    @Override
    public void writeTo(ByteWriter out) {
        Command prepare = legacy
                ? new TransactionCommand.Prepare(id, slot, batch)
                : new TransactionCommand.PrepareSlots(id, List.of(new TransactionCommand.Part(slot, batch)));
        out.put(prepare).putLong(millis);
    }

    public static Intent read(ByteReader in) {
        Command command = Command.read(in);
        if (command instanceof TransactionCommand.Prepare prepare) {
            return new Intent(prepare.id(), prepare.slot(), prepare.batch(), in.getLong(), true);
        }
        TransactionCommand.PrepareSlots prepare = (TransactionCommand.PrepareSlots) command;
        return new Intent(prepare.id(), prepare.slot(), prepare.parts().get(0).batch(), in.getLong(), false);
    }
}
