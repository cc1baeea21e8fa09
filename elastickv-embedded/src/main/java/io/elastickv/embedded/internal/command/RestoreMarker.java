package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Tells the shard that owns {@code slot} that a backup is being restored (ADR 0033). The time {@code millis} is later
 * than the backup's latest timestamp.
 *
 * <p>The result is {@link CommandResult.Covered}, which tells the sender which slots the command has covered. The
 * result names the last slot of the shard's contiguous slot range that contains {@code slot}. For example, if
 * {@code slot} is 100 and the shard owns the slots 0 to 499, the result names slot 499.
 *
 * <p>If the latest timestamp in the shard's applied log is earlier than {@code millis}, the shard makes its key
 * versions jump ahead. Later writes then get larger versions than any write that was made before {@code millis}. The
 * fencing tokens of locks are derived from versions, so new tokens are also larger than the tokens issued before the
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
