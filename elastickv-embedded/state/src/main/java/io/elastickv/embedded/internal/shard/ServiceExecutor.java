package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.command.HistoryCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.storage.ShardStore;

/**
 * Applies the commands of watches, locks and transactions. Data commands are passed to the {@link CommandExecutor}
 * unless a transaction blocks them.
 */
final class ServiceExecutor {
    private final CommandResult wrongShard;
    private final SlotRanges owned;
    private final ServiceState system;
    private final CommandExecutor data;
    private final TransactionExecutor transactions;
    private final HiddenRemoval hidden;

    ServiceExecutor(long epoch, SlotRanges owned, ShardStore store, ServiceState system, CommandExecutor data) {
        this.wrongShard = new CommandResult.WrongShard(epoch);
        this.owned = owned;
        this.system = system;
        this.data = data;
        this.hidden = new HiddenRemoval(system, store);
        this.transactions = new TransactionExecutor(store, system, data);
    }

    CommandResult execute(Command command) {
        CommandResult result =
                command instanceof Command.OnSlot onSlot ? onSlot(onSlot) : onData((Command.Data) command);
        system.feeds.endCommand();
        return result;
    }

    private CommandResult onData(Command.Data command) {
        Blocker blocker = system.intents.admit(command);
        return blocker == null ? run(command) : new CommandResult.Blocked(blocker);
    }

    private CommandResult run(Command.Data command) {
        return data.execute(system.entries.version(), system.entries.now(), command);
    }

    private CommandResult onSlot(Command.OnSlot command) {
        if (!owned.contains(command.slot())) {
            return wrongShard;
        } else if (!command.slots().stream().allMatch(owned::contains)) {
            return new TransactionResult.Regroup(owned.startOfRun(command.slot()), owned.endOfRun(command.slot()));
        } else if (command instanceof CoordinationCommand lease) {
            if (lease instanceof CoordinationCommand.Acquire || lease instanceof CoordinationCommand.Release) {
                data.meter.usedLock(lease.slot());
            }
            return system.leases.execute(lease, this::onData);
        } else if (command instanceof Command.Data change) {
            return onData(change);
        } else if (command instanceof HiddenCommand removal) {
            Blocker blocker = system.intents.admit(removal);
            return blocker == null ? removal.applyTo(hidden) : new CommandResult.Blocked(blocker);
        } else if (command instanceof TransactionCommand step) {
            return step.applyTo(transactions);
        }
        return ((HistoryCommand) command).applyTo(system.feeds);
    }
}
