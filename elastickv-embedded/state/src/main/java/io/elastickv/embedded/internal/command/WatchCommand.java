package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.KeySelector;

/**
 * Creates or renews a watch registration, which makes the shard that owns the slot retain the changes of the selected
 * keys (ADR 0030). The result is {@link CommandResult.Done}.
 */
public record WatchCommand(int slot, KeySelector keys) implements HistoryCommand, KeyUse.None {

    @Override
    public CommandResult applyTo(Handler handler) {
        return handler.apply(this);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(46);
        out.putVarint(slot).put(keys);
    }
}
