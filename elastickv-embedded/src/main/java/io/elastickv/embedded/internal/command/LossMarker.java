package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * A log entry that marks that earlier committed entries may have been lost (ADR 0033). Applying it raises the shard's
 * counter for key versions to a value derived from the time {@code millis}, so that no new write gets the version of a
 * lost write. All watches are told to reload the current state, because they may have seen changes that are now lost.
 * The command's result is {@link CommandResult.Done}.
 */
public record LossMarker(long millis) implements Command.OnShard {
    @Override
    public int type() {
        return 47;
    }

    @Override
    public void writeBody(ByteWriter out) {
        out.putZigzag(millis);
    }
}
