package io.elastickv.embedded.internal.transaction.commit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One attempt to commit a transaction (ADR 0031). One slot of the transaction, the primary slot, records the decision.
 * The commit has three steps:
 *
 * <ul>
 *   <li>Every shard except the shard of the primary slot prepares its part.
 *   <li>With a single command, the shard of the primary slot checks its conditions, applies its writes and records the
 *       decision.
 *   <li>The prepared shards apply or discard their writes.
 * </ul>
 *
 * <p>If this node fails in the middle of a commit, the {@link Resolver} completes the work.
 *
 * <p>While cluster version 2 is active, each command covers one slot instead of one shard.
 */
public final class TwoPhaseCommit {
    /** The timeout for releasing locks in the background, which does not depend on the caller's deadline. */
    static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The maximum size of the conditions and writes that are prepared in one slot (an intent). An intent is stored as
     * one entry, so the intent must stay below the size limit of a value.
     */
    private static final int MAX_INTENT_BYTES = 12 << 20;

    private final RunningCommits running;
    private final Store store;
    private final TransactionId id;
    private final List<Part> parts;
    private final boolean perShard;
    private final long deadlineNanos;

    /** The encoded size of all parts. */
    private final long bytes;

    /** The slots that have an intent or may get one. */
    @GuardedBy("itself")
    private final BitSet prepared = new BitSet();

    /**
     * @param store a store that completes its futures on event loops
     * @param parts the parts, beginning with the part of the primary slot
     * @param perShard whether to use the commands of cluster version 3
     */
    TwoPhaseCommit(
            RunningCommits running,
            Store store,
            TransactionId id,
            List<Part> parts,
            boolean perShard,
            long deadlineNanos) {
        this.running = running;
        this.store = store;
        this.id = id;
        this.parts = parts;
        this.bytes = parts.stream().mapToLong(ByteWriter::sizeOf).sum();
        this.perShard = perShard;
        this.deadlineNanos = deadlineNanos;
    }

    public static boolean isApplied(CommandResult result) {
        return result instanceof CommandResult.BatchDone done && done.applied();
    }

    TransactionId id() {
        return id;
    }

    boolean sendsHeartbeats() {
        return perShard;
    }

    List<Integer> preparedSlots() {
        synchronized (prepared) {
            return prepared.stream().boxed().toList();
        }
    }

    private void setPrepared(List<Part> group, boolean value) {
        synchronized (prepared) {
            group.forEach(part -> prepared.set(part.slot(), value));
        }
    }

    /**
     * Runs the commit. Returns the result from the primary slot, which records the decision. If a shard refuses to
     * prepare, returns that shard's result instead.
     */
    CompletableFuture<CommandResult> run() {
        List<List<Part>> groups = group(parts);
        // In cluster version 2, every commit stores a commit record, which has to be deleted afterwards.
        if (groups.size() > 1 || !perShard) {
            return inTwoPhases(groups);
        }
        TransactionCommand commit = commitCommand(parts);
        return inTime().write(commit.slot(), commit, ByteWriter.sizeOf(commit))
                .thenCompose(result -> result instanceof TransactionResult.Regroup owned
                        ? inTwoPhases(Participants.divide(parts, Part::slot, owned))
                        : CompletableFuture.completedFuture(result));
    }

    private List<List<Part>> group(List<Part> some) {
        if (!perShard) {
            return some.stream().map(List::of).toList();
        }
        return bytes <= Participants.MAX_GROUP_BYTES
                ? Participants.byShard(store, some, Part::slot)
                : Participants.intoCommands(store, some);
    }

    private Store inTime() {
        return store.until(deadlineNanos);
    }

    private CompletableFuture<CommandResult> inTwoPhases(List<List<Part>> groups) {
        return admitted(() -> prepareAndDecide(groups).thenCompose(this::conclude));
    }

    /**
     * Runs the work so that it counts as one operation toward the node's limit on requests in flight, however many
     * commands the work sends.
     */
    private <T> CompletableFuture<T> admitted(Supplier<CompletableFuture<T>> work) {
        return inTime().reserve((int) Math.min(bytes, Integer.MAX_VALUE))
                .thenCompose(release -> Futures.guarded(() -> {
                            running.add(this, store);
                            return work.get();
                        })
                        .whenComplete((result, failure) -> release.run()));
    }

    /**
     * Prepares all groups of slots except the first group. Then sends the commit command, which contains the first
     * group.
     */
    private CompletableFuture<CommandResult> prepareAndDecide(List<List<Part>> groups) {
        return prepare(groups.subList(1, groups.size()))
                .thenCompose(refusal ->
                        refusal.isPresent() ? CompletableFuture.completedFuture(refusal.get()) : decide(groups.get(0)));
    }

    /**
     * Prepares all parts only in order to lock their keys. The locks last until {@link #abort}. If a shard refuses to
     * prepare, the result is that shard's answer.
     */
    CompletableFuture<Optional<CommandResult>> prepare() {
        return admitted(() -> prepare(group(parts)));
    }

    private CompletableFuture<Optional<CommandResult>> prepare(List<List<Part>> groups) {
        return Participants.sendAll(groups, Part::slot, this::prepareGroup)
                .thenApply(results ->
                        results.stream().filter(result -> !isApplied(result)).findFirst())
                .exceptionally(failure -> {
                    Futures.ignore(abort(), "aborting a transaction");
                    // Even if a slot has prepared, the transaction will never commit.
                    throw Futures.cause(failure) instanceof NotAppliedException refused
                            ? refused
                            : new UnavailableException(
                                    "the transaction had no effect because it could not be prepared: "
                                            + Futures.cause(failure).getMessage());
                });
    }

    private CompletableFuture<CommandResult> prepareGroup(List<Part> group) {
        if (bytes > MAX_INTENT_BYTES && group.stream().anyMatch(part -> ByteWriter.sizeOf(part) > MAX_INTENT_BYTES)) {
            return CompletableFuture.failedFuture(ApiMapping.invalid("the transaction uses more than "
                    + MAX_INTENT_BYTES + " bytes in one slot; split it into smaller transactions"));
        }
        setPrepared(group, true);
        TransactionCommand prepare = perShard
                ? new TransactionCommand.PrepareSlots(id, group)
                : new TransactionCommand.Prepare(
                        id, group.get(0).slot(), group.get(0).batch());
        return Participants.send(inTime(), prepare).thenApply(result -> {
            if (!isApplied(result)) {
                setPrepared(group, false);
            }
            return result;
        });
    }

    private TransactionCommand commitCommand(List<Part> group) {
        return perShard
                ? new TransactionCommand.CommitSlots(id, preparedSlots(), group)
                : new TransactionCommand.Commit(
                        id, preparedSlots(), group.get(0).batch());
    }

    private CompletableFuture<CommandResult> decide(List<Part> group) {
        return Participants.send(inTime(), commitCommand(group))
                .whenComplete((result, failure) -> {
                    if (failure != null) {
                        boolean notApplied = Futures.cause(failure) instanceof NotAppliedException;
                        Futures.ignore(notApplied ? abort() : resolve(), "ending a transaction whose commit failed");
                    }
                })
                .thenCompose(result -> result instanceof TransactionResult.Regroup owned
                        ? prepareAndDecide(Participants.divide(group, Part::slot, owned))
                        : CompletableFuture.completedFuture(result));
    }

    /**
     * Tells the prepared slots to apply or discard their writes, and waits for their answers. The outcome of the commit
     * is already decided. The only purpose of the wait is to let a scan or a non-linearizable read find the writes
     * directly after the commit.
     */
    private CompletableFuture<CommandResult> conclude(CommandResult result) {
        boolean committed = isApplied(result);
        return Participants.finish(inTime(), id, preparedSlots(), committed).handle((finished, failure) -> {
            if (failure == null) {
                running.remove(this, committed);
            } else {
                Futures.ignore(finishInBackground(committed), "finishing a transaction");
            }
            return result;
        });
    }

    /**
     * Discards the prepared writes. The caller must be sure that no commit command has been applied or will be applied.
     */
    CompletableFuture<List<CommandResult>> abort() {
        return finishInBackground(false);
    }

    /**
     * Aborts the transaction unless it has committed. Then applies or discards the prepared writes, depending on the
     * outcome. May be called at any time.
     */
    CompletableFuture<List<CommandResult>> resolve() {
        return Participants.abortUnlessCommitted(store.withTimeout(CLEANUP_TIMEOUT), id)
                .whenComplete((committed, failure) -> {
                    if (failure != null) {
                        running.remove(this, false);
                    }
                })
                .thenCompose(this::finishInBackground);
    }

    private CompletableFuture<List<CommandResult>> finishInBackground(boolean committed) {
        return Participants.finish(store.withTimeout(CLEANUP_TIMEOUT), id, preparedSlots(), committed)
                .whenComplete((finished, failure) -> running.remove(this, committed && failure == null));
    }
}
