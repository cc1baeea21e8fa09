package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.KeySelector;

/** The commands that control which changes a shard keeps for watches. */
public sealed interface HistoryCommand extends Command.OnSlot permits WatchCommand, BlockWatchCommand, LimitHistory {

    /** Applies each kind of command. */
    interface Handler {
        CommandResult apply(WatchCommand command);

        CommandResult apply(BlockWatchCommand command);

        CommandResult apply(LimitHistory command);
    }

    CommandResult applyTo(Handler handler);

    /** Reads the fields of the command with the given type code. */
    static HistoryCommand read(int type, ByteReader in) {
        return switch (type) {
            case 46 -> new WatchCommand(Fields.slot(in), KeySelector.read(in));
            case 49 -> LimitHistory.read(in);
            case 80 -> new BlockWatchCommand(Fields.slot(in), KeySelector.read(in));
            default -> throw new MalformedMessageException("unknown command type " + type);
        };
    }
}
