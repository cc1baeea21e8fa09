package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Marks that a backup from the time {@code millis} is being restored (ADR 0033). The command goes to the shard that
 * owns {@code slot}. The result, {@link CommandResult.Covered}, tells the sender up to which slot the command took
 * effect.
 *
 * <p>If the latest timestamp in the shard's applied log is before {@code millis}, the shard raises its version numbers
 * above all that can have been assigned before {@code millis}. Fencing tokens come from version numbers, so new tokens
 * are then larger than the tokens issued before the backup.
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
