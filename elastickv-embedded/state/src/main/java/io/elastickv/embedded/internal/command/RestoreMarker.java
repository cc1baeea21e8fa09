package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Tells the shard that owns {@code slot} that a backup is being restored, so that the shard does not reuse version
 * numbers from before the backup (ADR 0019). The shard derives its new version numbers from {@code millis}, which is a
 * time later than every timestamp in the backup.
 *
 * <p>The result, a {@link CommandResult.Covered}, tells the sender where this shard's range of slots ends. For example,
 * if {@code slot} is 100 and the shard owns the slots 0 to 499, the result names slot 499. The sender then sends the
 * next marker to slot 500, and so reaches every shard in turn.
 *
 * <p>After a {@code RestoreMarker}, new writes get higher versions than any write from before the time {@code millis}.
 * To ensure this, the shard skips ahead in its version numbers if the latest timestamp in its applied log is earlier
 * than {@code millis}.
 *
 * <p>The fencing tokens of locks are derived from version numbers. Tokens that are issued after a restore are therefore
 * also higher than those issued before the backup.
 */
public record RestoreMarker(int slot, long millis) implements Command.OnSlot, StateChange, KeyUse.None {
    @Override
    public CommandResult applyTo(Handler handler) {
        return handler.apply(this);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(48);
        out.putVarint(slot).putZigzag(millis);
    }
}
