package io.elastickv.embedded.internal.command;

/** The commands that control which changes a shard keeps for watches. */
public sealed interface HistoryCommand extends Command.OnSlot permits WatchCommand, BlockWatchCommand, LimitHistory {

    /** Applies each kind of command. */
    interface Handler {
        CommandResult apply(WatchCommand command);

        CommandResult apply(BlockWatchCommand command);

        CommandResult apply(LimitHistory command);
    }

    CommandResult applyTo(Handler handler);
}
