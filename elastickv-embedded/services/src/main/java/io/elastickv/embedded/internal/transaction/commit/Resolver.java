package io.elastickv.embedded.internal.transaction.commit;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.servicestate.Liveness;
import io.elastickv.embedded.internal.servicestate.Liveness.Action;
import io.elastickv.embedded.internal.shard.ServiceState;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transaction.state.CommitRecord;
import io.elastickv.embedded.internal.transaction.state.Decisions;
import io.elastickv.embedded.internal.transaction.state.PreparedTransactions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Completes two-phase commits on behalf of their coordinators. A transaction is resolved if its coordinator has stopped
 * sending heartbeats, or if the transaction has blocked other requests for too long.
 *
 * <p>A transaction's outcome is recorded in one slot, the primary slot. The shard leaders resolve a transaction as
 * follows:
 *
 * <ul>
 *   <li>If the transaction has committed, the leader of the primary slot finishes the transaction.
 *   <li>If the transaction is undecided, the leader of a shard that holds its prepared writes aborts it. That leader
 *       first records the abort in the primary slot, which stores the transaction's outcome. The leader then discards
 *       the prepared writes in its own shard.
 * </ul>
 *
 * <p>It is safe to resolve a transaction whose coordinator is still alive. At worst, the current attempt is aborted and
 * the transaction has to be retried.
 */
public final class Resolver {
    /** The interval at which {@link #pass} should be called. */
    public static final long PERIOD_MILLIS = 250;

    /** The maximum number of transactions that one pass begins to resolve. */
    private static final int MAX_PER_PASS = 128;

    private record Task(Liveness liveness, Supplier<CompletableFuture<?>> work) {}

    private final Store store;

    public Resolver(Store store) {
        this.store = store.direct().withTimeout(TwoPhaseCommit.CLEANUP_TIMEOUT);
    }

    /** Returns whether {@link #pass} has anything to check. May be called from any thread. */
    public static boolean hasWork(ServiceState shard) {
        return !shard.intents.transactions.isEmpty() || shard.decisions.hasUnfinished();
    }

    /**
     * Begins to resolve the abandoned transactions of a shard that this node leads. Must be called on the shard's apply
     * thread.
     *
     * @param nowMillis the clock that the leader uses for log entries
     */
    public void pass(ServiceState shard, long nowMillis) {
        long nowNanos = store.nanoTime();
        List<Task> tasks = new ArrayList<>();
        List<PreparedTransactions.Prepared> suspects = new ArrayList<>();
        Set<TransactionId> blocking = shard.intents.transactions.blocking();
        for (PreparedTransactions.Prepared prepared : shard.intents.transactions.all()) {
            Action action = prepared.liveness.check(
                    nowMillis, nowNanos, blocking.contains(prepared.id()), tasks.size() < MAX_PER_PASS);
            if (action == Action.PROBE) {
                suspects.add(prepared);
            } else if (action == Action.RESOLVE) {
                List<Integer> slots = prepared.slots();
                tasks.add(new Task(prepared.liveness, () -> resolve(prepared.id(), slots)));
            }
        }
        for (Decisions.Unfinished unfinished : shard.decisions.unfinished()) {
            if (unfinished.liveness().check(nowMillis, nowNanos, false, tasks.size() < MAX_PER_PASS)
                    == Action.RESOLVE) {
                tasks.add(new Task(unfinished.liveness(), () -> finish(unfinished.commit())));
            }
        }
        if (!suspects.isEmpty()) {
            probe(suspects, nowNanos);
        }
        for (Task task : tasks) {
            Futures.ignore(
                    task.work.get().whenComplete((result, failure) -> task.liveness.workEnded()),
                    "resolving an abandoned transaction");
        }
    }

    /**
     * Makes sure that transactions do not look abandoned merely because their coordinators' heartbeats are delayed in
     * the shard's log. This method appends an empty heartbeat, called a probe, to the log. Once the probe has been
     * applied, all earlier heartbeats have been applied too. Coordinators send heartbeats only from cluster version 3
     * on, so in version 2 nothing is appended and the probe completes at once.
     */
    private void probe(List<PreparedTransactions.Prepared> suspects, long startNanos) {
        CompletableFuture<?> applied = store.isActive(ClusterFeature.SHARD_COMMITS)
                ? Participants.send(
                        store,
                        new TransactionCommand.Heartbeat(suspects.get(0).slots().get(0), List.of(), List.of()))
                : CompletableFuture.completedFuture(true);
        Futures.consume(
                applied,
                result -> suspects.forEach(suspect -> suspect.liveness.probeEnded(store.nanoTime() - startNanos)),
                failure -> suspects.forEach(suspect -> suspect.liveness.workEnded()));
    }

    private CompletableFuture<?> resolve(TransactionId id, List<Integer> slots) {
        return Participants.abortUnlessCommitted(store, id)
                .thenCompose(committed -> Participants.finish(store, id, slots, committed));
    }

    private CompletableFuture<?> finish(CommitRecord commit) {
        return Participants.finish(store, commit.id(), commit.slots(), true)
                .thenCompose(finished -> Participants.send(store, new TransactionCommand.Forget(commit.id())));
    }
}
