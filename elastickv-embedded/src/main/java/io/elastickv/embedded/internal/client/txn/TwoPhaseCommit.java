package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.NotAppliedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.servicestate.ServiceState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One attempt to commit. All slots but the primary one prepare; that one then checks, writes and decides in one
 * command; then the others finish. Whatever is left undone is finished by whoever meets it, or by the {@link #settle
 * leaders}.
 */
public final class TwoPhaseCommit {
    private final Store store;
    private final TransactionId id;
    private final long deadlineNanos;
    private final Map<Integer, Command.AtomicBatch> others;

    /** @param others the slots that prepare */
    TwoPhaseCommit(Store store, TransactionId id, Map<Integer, Command.AtomicBatch> others, long deadlineNanos) {
        this.store = store.direct();
        this.id = id;
        this.others = others;
        this.deadlineNanos = deadlineNanos;
    }

    public static boolean isApplied(CommandResult result) {
        return result instanceof CommandResult.BatchDone done && done.applied();
    }

    /** Gives the answer of the primary slot, or of one that has not prepared. */
    CompletableFuture<CommandResult> run(Command.AtomicBatch primary) {

        return prepare()
                .thenCompose(refusal ->
                        refusal.isPresent() ? CompletableFuture.completedFuture(refusal.get()) : decide(primary))
                .thenCompose(this::conclude);
    }

    /** Gives the answer of a slot that has not prepared, if there is one. */
    CompletableFuture<Optional<CommandResult>> prepare() {
        return Futures.all(others.entrySet().stream()
                        .map(slot -> store.until(deadlineNanos)
                                .write(new TransactionCommand.Prepare(id, slot.getKey(), slot.getValue()))))
                .thenApply(answers ->
                        answers.stream().filter(answer -> !isApplied(answer)).findFirst())
                .exceptionally(failure -> {
                    Futures.ignore(abort(), "aborting a transaction");
                    // Whether or not a slot has prepared, nobody will commit.
                    throw Futures.cause(failure) instanceof NotAppliedException refused
                            ? refused
                            : new UnavailableException(
                                    "the transaction had no effect because it could not be prepared: "
                                            + Futures.cause(failure).getMessage());
                });
    }

    private CompletableFuture<CommandResult> decide(Command.AtomicBatch primary) {
        return store.until(deadlineNanos)
                .write(new TransactionCommand.Commit(id, List.copyOf(others.keySet()), primary))
                .whenComplete((result, failure) -> {
                    if (failure instanceof NotAppliedException) {
                        Futures.ignore(abort(), "aborting a transaction");
                    }
                });
    }

    /**
     * Waits for the other slots, so that scans and weak reads find the writes too; the outcome does not depend on them.
     */
    private CompletableFuture<CommandResult> conclude(CommandResult result) {
        Store inTime = store.until(deadlineNanos);
        return (isApplied(result)
                        ? finishCommit(inTime, id, others.keySet())
                        : finish(inTime, id, others.keySet(), false))
                .handle((finished, failure) -> result);
    }

    CompletableFuture<List<CommandResult>> abort() {
        return finish(store, id, others.keySet(), false);
    }

    private static CompletableFuture<List<CommandResult>> finishCommit(
            Store store, TransactionId id, Collection<Integer> slots) {
        return finish(store, id, slots, true).thenApply(all -> {
            Futures.ignore(store.write(new TransactionCommand.Forget(id)), "deleting a commit record");
            return all;
        });
    }

    private static CompletableFuture<List<CommandResult>> finish(
            Store store, TransactionId id, Collection<Integer> slots, boolean commit) {
        return Futures.all(slots.stream().map(slot -> store.write(new TransactionCommand.Finish(id, slot, commit))));
    }

    /**
     * Finishes the transactions in a shard whose clients have not. For its leader, on the apply thread, every now and
     * then.
     */
    public static void settle(Store store, ServiceState shard, long nowMillis) {
        Store direct = store.direct();
        shard.decisions.unfinished().stream()
                .map(unfinished -> unfinished.commit())
                .filter(commit -> nowMillis - commit.millis() > 2_000)
                .forEach(commit -> Futures.ignore(
                        TwoPhaseCommit.finishCommit(direct, commit.id(), commit.slots()), "finishing a commit"));
        shard.intents
                .all(nowMillis)
                .filter(Blocker::overdue)
                .forEach(intent -> Futures.ignore(resolve(direct, intent), "resolving a transaction"));
    }

    private static CompletableFuture<?> resolve(Store store, Blocker intent) {
        return store.write(new TransactionCommand.Resolve(intent.transaction(), true))
                .thenCompose(answer -> TwoPhaseCommit.finish(
                        store,
                        intent.transaction(),
                        List.of(intent.slot()),
                        ((TransactionResult.Decided) answer).committed()));
    }
}
