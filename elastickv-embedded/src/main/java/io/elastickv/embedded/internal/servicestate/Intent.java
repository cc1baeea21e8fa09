package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.TransactionCommand;

/** What a transaction has prepared in one slot, and when. */
public record Intent(TransactionCommand.Prepare prepared, long millis) implements Writable {
    /** Longer than a commit takes, unless its client has died or a leader has to be elected. */
    static final long PATIENCE_MILLIS = 2_000;

    Blocker asBlocker(long nowMillis) {
        return new Blocker(prepared.id(), prepared.slot(), nowMillis - millis > PATIENCE_MILLIS);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.put(prepared).putLong(millis);
    }

    public static Intent read(ByteReader in) {
        return new Intent((TransactionCommand.Prepare) Command.read(in), in.getLong());
    }
}
