package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.ExpiryChange;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.servicestate.Intent;
import io.elastickv.embedded.internal.servicestate.ServiceState;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.List;

/** Applies the steps of a two-phase commit. */
final class TransactionExecutor {
    private static final CommandResult DONE = new CommandResult.Done();

    private final ShardStore store;
    private final ServiceState system;
    private final CommandExecutor data;

    TransactionExecutor(ShardStore store, ServiceState system, CommandExecutor data) {
        this.store = store;
        this.system = system;
        this.data = data;
    }

    CommandResult execute(TransactionCommand command) {
        if (command instanceof TransactionCommand.Prepare prepare) {
            return prepare(prepare);
        } else if (command instanceof TransactionCommand.Commit commit) {
            return commit(commit);
        } else if (command instanceof TransactionCommand.Resolve resolve) {
            return system.decisions.resolve(resolve.id(), resolve.abort());
        } else if (command instanceof TransactionCommand.Finish finish) {
            return finish(finish);
        }
        system.decisions.forget(command.id());
        return DONE;
    }

    private CommandResult run(Command command) {
        return data.execute(system.entries.version(), system.entries.now(), command);
    }

    private CommandResult commitBatch(TransactionCommand.Commit commit) {
        Blocker blocker = system.intents.admit(commit.batch(), commit.id());
        return blocker == null ? run(commit.batch()) : new CommandResult.Blocked(blocker);
    }

    private CommandResult prepare(TransactionCommand.Prepare prepare) {
        Blocker blocker = system.intents.admit(prepare.batch(), prepare.id());
        if (blocker != null) {
            return new CommandResult.Blocked(blocker);
        }
        CommandResult checked = run(new Command.AtomicBatch(prepare.batch().requirements(), List.of()));
        if (checked instanceof CommandResult.BatchDone done && done.applied()) {
            storeIntent(prepare);
        }
        return checked;
    }

    private CommandResult commit(TransactionCommand.Commit commit) {
        TransactionResult.Decided before = system.decisions.resolve(commit.id(), false);
        if (before.aborted()) {
            return before;
        }
        CommandResult result = commitBatch(commit);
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

    /** An expiry that is to be kept is written into the intent: the key may have expired by the time it is finished. */
    private void storeIntent(TransactionCommand.Prepare prepare) {
        List<Command.Step> steps = prepare.batch().steps().stream()
                .map(step -> step instanceof Command.Put put ? withKnownExpiry(prepare.slot(), put) : step)
                .toList();
        system.intents.add(new TransactionCommand.Prepare(
                prepare.id(),
                prepare.slot(),
                new Command.AtomicBatch(prepare.batch().requirements(), steps)));
    }

    private Command.Step withKnownExpiry(int slot, Command.Put put) {
        EntryInfo present = put.expiry() instanceof ExpiryChange.Keep ? store.describe(slot, put.key()) : null;
        return present == null || present.expiresAtMillis() <= system.entries.now()
                ? put
                : new Command.Put(
                        put.key(), put.value(), put.condition(), new ExpiryChange.At(present.expiresAtMillis()), false);
    }
}
