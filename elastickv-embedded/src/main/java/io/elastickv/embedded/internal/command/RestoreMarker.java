package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Marks that a backup from the time {@code millis} is being restored. If the log time of the shard that owns the slot
 * is earlier, the shard derives its later versions, and thus its fencing tokens, from {@code millis} (ADR 0033). The
 * result is {@link CommandResult.Covered}.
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
