package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.LimitHistory;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.system.Intent;
import io.elastickv.embedded.internal.system.KeyRanges;
import io.elastickv.embedded.internal.system.SystemState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies the commands of watches, locks and transactions. Data commands are passed to the {@link CommandExecutor}
 * unless a transaction blocks them.
 */
final class SystemExecutor {
    private static final CommandResult DONE = new CommandResult.Done();

    private final CommandResult wrongShard;
    private final SlotRanges owned;
    private final SystemState system;
    private final CommandExecutor data;

    SystemExecutor(long epoch, SlotRanges owned, SystemState system, CommandExecutor data) {
        this.wrongShard = new CommandResult.WrongShard(epoch);
        this.owned = owned;
        this.system = system;
        this.data = data;
    }

    CommandResult execute(Command command) {
        CommandResult result = command instanceof Command.OnSlot onSlot ? onSlot(onSlot) : onData(command, null);
        system.feeds.endCommand();
        return result;
    }

    private CommandResult onData(Command command, @Nullable TransactionId own) {
        Blocker blocker = system.intents.admit(command, own);
        return blocker == null ? run(command) : new CommandResult.Blocked(blocker);
    }

    private CommandResult run(Command command) {
        return data.execute(system.entries.version(), system.entries.now(), command);
    }

    private CommandResult onSlot(Command.OnSlot command) {
        if (!owned.contains(command.slot())) {
            return wrongShard;
        } else if (command instanceof LeaseCommand lease) {
            return system.leases.execute(lease);
        } else if (command instanceof RangeCommand range) {
            return onRange(range);
        } else if (command instanceof TransactionCommand.Prepare prepare) {
            return prepare(prepare);
        } else if (command instanceof TransactionCommand.Commit commit) {
            return commit(commit);
        } else if (command instanceof TransactionCommand.Resolve resolve) {
            return system.decisions.resolve(resolve.id(), resolve.abort());
        } else if (command instanceof TransactionCommand.Finish finish) {
            return finish(finish);
        } else if (command instanceof TransactionCommand.Forget forget) {
            system.decisions.forget(forget.id());
        } else if (command instanceof LimitHistory limit) {
            system.feeds.limit(limit);
        } else {
            system.feeds.watch((WatchCommand) command);
        }
        return DONE;
    }

    private CommandResult onRange(RangeCommand command) {
        long now = system.entries.now();
        Blocker blocker = system.intents.blocker(command.slot(), KeyRanges.accessible(command.keys()), true, now);
        if (command instanceof RangeCommand.Reserve reserve) {
            system.reservations.update(reserve, blocker, now);
            return blocker != null && reserve.active() ? new CommandResult.Blocked(blocker) : DONE;
        }
        return blocker == null ? run(command) : new CommandResult.Blocked(blocker);
    }

    private CommandResult prepare(TransactionCommand.Prepare prepare) {
        Blocker blocker = system.intents.admit(prepare.batch(), prepare.id());
        if (blocker != null) {
            return new CommandResult.Blocked(blocker);
        }
        CommandResult checked = run(new Command.AtomicBatch(prepare.batch().requirements(), List.of()));
        if (checked instanceof CommandResult.BatchDone done && done.applied()) {
            system.prepare(prepare);
        }
        return checked;
    }

    private CommandResult commit(TransactionCommand.Commit commit) {
        CommandResult.Decided before = system.decisions.resolve(commit.id(), false);
        if (before.aborted()) {
            return before;
        }
        CommandResult result = onData(commit.batch(), commit.id());
        if (result instanceof CommandResult.BatchDone done && done.applied()) {
            system.decisions.commit(commit.id(), commit.preparedSlots());
        }
        return result;
    }

    private CommandResult finish(TransactionCommand.Finish finish) {
        Intent intent = system.intents.find(finish.id(), finish.slot());
        if (intent == null) {
            return DONE;
        }
        if (finish.commit()) {
            run(new Command.AtomicBatch(List.of(), intent.prepared().batch().steps()));
        }
        system.intents.remove(intent);
        return DONE;
    }
}
