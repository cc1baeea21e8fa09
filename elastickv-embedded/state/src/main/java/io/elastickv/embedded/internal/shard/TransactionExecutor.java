package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Command.AtomicBatch;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.transaction.state.Intent;
import java.util.ArrayList;
import java.util.List;

/** Applies the steps of a two-phase commit. The caller has checked that the shard owns all slots of the command. */
final class TransactionExecutor implements TransactionCommand.Handler {
    private static final CommandResult DONE = new CommandResult.Done();
    private static final CommandResult REQUIREMENTS_MET = new CommandResult.BatchDone(true, List.of());

    private final ShardStore store;
    private final ServiceState system;
    private final CommandExecutor data;

    TransactionExecutor(ShardStore store, ServiceState system, CommandExecutor data) {
        this.store = store;
        this.system = system;
        this.data = data;
    }

    @Override
    public CommandResult apply(TransactionCommand.PrepareSlots prepare) {
        return prepare(prepare, prepare.id(), prepare.parts(), false);
    }

    @Override
    public CommandResult apply(TransactionCommand.CommitSlots commit) {
        return commit.preparedSlots().isEmpty()
                ? applyAll(commit, commit.parts())
                : decide(commit, commit.id(), commit.preparedSlots(), commit.parts());
    }

    @Override
    public CommandResult apply(TransactionCommand.FinishSlots finish) {
        finish.slots().forEach(slot -> finish(finish.id(), slot, finish.commit()));
        return DONE;
    }

    @Override
    public CommandResult apply(TransactionCommand.Heartbeat heartbeat) {
        heartbeat.running().forEach(id -> keepAlive(id));
        heartbeat.finished().forEach(system.decisions::forget);
        return DONE;
    }

    @Override
    public CommandResult apply(TransactionCommand.Resolve resolve) {
        return system.decisions.resolve(resolve.id(), resolve.abort());
    }

    @Override
    public CommandResult apply(TransactionCommand.Prepare prepare) {
        return prepare(prepare, prepare.id(), List.of(new Part(prepare.slot(), prepare.batch())), true);
    }

    @Override
    public CommandResult apply(TransactionCommand.Commit commit) {
        return decide(commit, commit.id(), commit.preparedSlots(), List.of(new Part(commit.slot(), commit.batch())));
    }

    @Override
    public CommandResult apply(TransactionCommand.Finish finish) {
        finish(finish.id(), finish.slot(), finish.commit());
        return DONE;
    }

    @Override
    public CommandResult apply(TransactionCommand.Forget forget) {
        system.decisions.forget(forget.id());
        return DONE;
    }

    private void keepAlive(TransactionId id) {
        system.intents.transactions.heartbeat(id, system.entries.now());
        system.decisions.heartbeat(id);
    }

    private CommandResult prepare(TransactionCommand command, TransactionId id, List<Part> parts, boolean legacy) {
        Blocker blocker = system.intents.admit(command);
        if (blocker != null) {
            return new CommandResult.Blocked(blocker);
        }
        CommandResult checked = checkRequirements(parts);
        if (isApplied(checked)) {
            for (Part part : parts) {
                IntentBatch batch = new IntentBatch(store, part, system.entries.now());
                AtomicBatch stored = legacy ? batch.legacy() : batch.current();
                system.intents.add(new Intent(id, part.slot(), stored, system.entries.now(), legacy));
            }
        }
        return checked;
    }

    private CommandResult decide(
            TransactionCommand command, TransactionId id, List<Integer> preparedSlots, List<Part> parts) {
        TransactionResult.Decided before = system.decisions.resolve(id, false);
        if (before.aborted()) {
            return before;
        }
        CommandResult result = applyAll(command, parts);
        if (isApplied(result)) {
            system.decisions.commit(id, preparedSlots);
        }
        return result;
    }

    /**
     * Applies either all parts or none. If the parts are applied, returns the result of the first part. Otherwise
     * returns the result that explains the refusal.
     */
    private CommandResult applyAll(TransactionCommand command, List<Part> parts) {
        Blocker blocker = system.intents.admit(command);
        if (blocker != null) {
            return new CommandResult.Blocked(blocker);
        }
        List<Part> others = parts.subList(1, parts.size());
        CommandResult checked = checkRequirements(others);
        if (!isApplied(checked)) {
            return checked;
        }
        long now = system.entries.now();
        CommandResult result = run(parts.get(0).batch(), now);
        if (isApplied(result)) {
            others.forEach(part -> applyWrites(part.batch().steps(), now));
        }
        return result;
    }

    private CommandResult checkRequirements(List<Part> parts) {
        for (Part part : parts) {
            List<Command.Requirement> requirements = part.batch().requirements();
            if (!requirements.isEmpty()) {
                CommandResult result = run(new AtomicBatch(requirements, List.of()), system.entries.now());
                if (!isApplied(result)) {
                    return result;
                }
            }
        }
        return REQUIREMENTS_MET;
    }

    private void finish(TransactionId id, int slot, boolean commit) {
        Intent intent = system.intents.find(id, slot);
        if (intent == null) {
            return;
        }
        if (commit && intent.legacy()) {
            run(new AtomicBatch(List.of(), intent.batch().steps()), system.entries.now());
        } else if (commit) {
            // Run the steps as if it were still the time of the prepare. A key that has expired since then thus still
            // counts as present. The locks have kept the keys from being changed or evicted, so the outcome is the same
            // as it would have been at the prepare.
            applyWrites(intent.batch().steps(), intent.millis());
        }
        system.intents.remove(intent);
    }

    /**
     * Applies only the writes in {@code steps}, and skips the gets. No write returns its key's previous value, even if
     * the step asks for it. Those values could make the result exceed its size limit, and the whole batch would then be
     * rejected.
     */
    private void applyWrites(List<Command.Step> steps, long nowMillis) {
        List<Command.Step> writes = new ArrayList<>(steps.size());
        for (Command.Step step : steps) {
            if (step instanceof Command.Put put && put.returnPrevious()) {
                writes.add(new Command.Put(put.key(), put.value(), put.condition(), put.expiry(), false));
            } else if (step instanceof Command.Delete delete && delete.returnPrevious()) {
                writes.add(new Command.Delete(delete.key(), delete.condition(), false));
            } else if (!(step instanceof Command.Get)) {
                writes.add(step);
            }
        }
        if (!writes.isEmpty()) {
            run(new AtomicBatch(List.of(), writes), nowMillis);
        }
    }

    private CommandResult run(AtomicBatch batch, long nowMillis) {
        return data.execute(system.entries.version(), nowMillis, batch);
    }

    private static boolean isApplied(CommandResult result) {
        return result instanceof CommandResult.BatchDone done && done.applied();
    }
}
