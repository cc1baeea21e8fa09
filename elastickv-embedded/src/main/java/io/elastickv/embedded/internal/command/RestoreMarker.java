package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Tells the shard that owns {@code slot} that a backup taken at the time {@code millis} is being restored (ADR 0033).
 * The result, {@link CommandResult.Covered}, names the last slot of the shard's contiguous slot range that contains
 * {@code slot}, so that the sender knows which slots the command has covered.
 *
 * <p>If the latest timestamp in the shard's applied log is before {@code millis}, the shard makes its version numbers
 * jump ahead. Later writes then get larger version numbers than any write before {@code millis} can have had. The
 * fencing tokens of locks come from version numbers, so new tokens are also larger than the tokens issued before the
 * backup.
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
