package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.KeySelector;

/**
 * Creates or renews a watch registration like {@link WatchCommand}, and switches the watch to a cheaper storage format
 * (ADR 0030). The shard retains recent changes for the watch, and without this command stores each change as a separate
 * internal entry. After this command, the shard may pack several changes into one such entry, called a block. This
 * command requires cluster version 3.
 */
public record BlockWatchCommand(int slot, KeySelector keys) implements HistoryCommand, KeyUse.None {

    @Override
    public CommandResult applyTo(Handler handler) {
        return handler.apply(this);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(80);
        out.putVarint(slot).put(keys);
    }
}
