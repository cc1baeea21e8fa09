package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * A backup of this time is being restored. If the shard that owns the slot is behind it, its versions, and so its
 * fencing tokens, go on from there (ADR 0033). Answered by {@link CommandResult.Covered}.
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
