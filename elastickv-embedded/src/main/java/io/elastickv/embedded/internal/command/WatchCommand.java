package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * The shard that owns the slot keeps the changes of these keys, or goes on to (ADR 0030). Answered by
 * {@link CommandResult.Done}.
 */
public record WatchCommand(int slot, KeySelector keys) implements Command.OnSlot {

    @Override
    public int type() {
        return 46;
    }

    @Override
    public void writeBody(ByteWriter out) {
        out.putVarint(slot).put(keys);
    }
}
