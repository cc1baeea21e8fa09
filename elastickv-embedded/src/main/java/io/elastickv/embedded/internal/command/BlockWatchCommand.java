package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * Creates or renews a watch registration like {@link WatchCommand}, and allows the shard from now on to store several
 * changes of the watch in one system entry (ADR 0046). Requires cluster version 3.
 */
public record BlockWatchCommand(int slot, KeySelector keys) implements HistoryCommand {

    @Override
    public int type() {
        return 80;
    }

    @Override
    public void writeBody(ByteWriter out) {
        out.putVarint(slot).put(keys);
    }
}
