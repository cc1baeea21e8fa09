package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Marks that a backup from the time {@code millis} is being restored (ADR 0033). The command goes to the shard that
 * owns {@code slot}. If that shard's log time is before {@code millis}, the shard derives its later versions from
 * {@code millis}. Fencing tokens come from versions, so new tokens are then larger than the tokens issued before the
 * backup. The result is {@link CommandResult.Covered}.
 */
public record RestoreMarker(int slot, long millis) implements Command.OnSlot {
    @Override
    public int type() {
        return 48;
    }

    @Override
    public void writeBody(ByteWriter out) {
        out.putVarint(slot).putZigzag(millis);
    }
}
