package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Committed entries may be missing before this one (ADR 0033). Versions go on from this time, and watches are reset.
 * Answered by {@link CommandResult.Done}.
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
