package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Marks that committed entries before this entry may have been lost (ADR 0033). So that the versions of the lost writes
 * are not assigned again, later versions are derived from the time {@code millis}. All watches receive a reset, because
 * they may have seen lost changes. The result is {@link CommandResult.Done}.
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
