package io.elastickv.embedded.internal.transaction.commit;

import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Tracks this node's two-phase commits that may have prepared writes in some shards. An idle node runs no timer.
 * Thread-safe.
 *
 * <p>This class periodically sends a heartbeat to a shard in two cases:
 *
 * <ul>
 *   <li>A commit has been running in the shard for a while.
 *   <li>A finished commit has left its commit record in the shard. The heartbeat tells the shard to delete the record.
 * </ul>
 */
final class RunningCommits {
    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * The maximum age of a commit for which heartbeats are sent. An older commit has passed its deadline, so there is
     * no point in keeping its locks alive.
     */
    private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(Coordinators.COMMIT_WINDOW_MILLIS);

    private static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_IDS_PER_HEARTBEAT = 2_048;

    private record Running(Store store, long sinceNanos) {}

    /** One entry of a heartbeat for the shard of {@code slot}. */
    private record Report(int slot, TransactionId id, boolean finished) {}

    private final Map<TwoPhaseCommit, Running> commits = new LinkedHashMap<>();
    private final List<TransactionId> finished = new ArrayList<>();
    private final CompletableFuture<Boolean> drained = new CompletableFuture<>();
    private boolean timerSet;
    private boolean closed;

    /**
     * Adds a commit before its first prepare.
     *
     * @throws UnavailableException if the node is closing
     */
    void add(TwoPhaseCommit commit, Store store) {
        synchronized (this) {
            if (closed) {
                throw new UnavailableException("the transaction had no effect because the node is closed");
            }
            commits.put(commit, new Running(store, store.nanoTime()));
            if (timerSet) {
                return;
            }
            timerSet = true;
        }
        setTimer(store.withTimeout(HEARTBEAT_TIMEOUT));
    }

    /**
     * Removes a commit. Idempotent.
     *
     * @param applied whether all slots have applied the writes, so that the commit record can be deleted
     */
    void remove(TwoPhaseCommit commit, boolean applied) {
        Running removed;
        boolean last;
        synchronized (this) {
            removed = commits.remove(commit);
            if (removed != null && applied && commit.sendsHeartbeats()) {
                finished.add(commit.id());
            }
            last = closed && commits.isEmpty();
        }
        if (removed != null && applied && !commit.sendsHeartbeats()) {
            Futures.ignore(
                    Participants.send(removed.store, new TransactionCommand.Forget(commit.id())),
                    "deleting a commit record");
        }
        if (last) {
            drained.complete(true);
        }
    }

    private void setTimer(Store store) {
        store.after(PERIOD_NANOS, () -> {
            Futures.ignore(Futures.guarded(() -> sendHeartbeats(store)), "sending heartbeats");
            synchronized (this) {
                timerSet = !(commits.isEmpty() && finished.isEmpty()) && !store.hasEnded();
                if (!timerSet) {
                    return;
                }
            }
            setTimer(store);
        });
    }

    /**
     * Sends heartbeats that tell the shards which of this node's two-phase commits are still running and which have
     * finished. When a heartbeat reports a commit as finished, the shard deletes its record of that commit. If the
     * heartbeat is lost, the shard leader's periodic cleanup ({@link Resolver}) deletes the record later.
     */
    CompletableFuture<?> sendHeartbeats(Store store) {
        List<TransactionCommand> heartbeats = new ArrayList<>();
        for (List<Report> ofShard : Participants.byShard(store, takeReports(store), Report::slot)) {
            for (int from = 0; from < ofShard.size(); from += MAX_IDS_PER_HEARTBEAT) {
                List<Report> some = ofShard.subList(from, Math.min(ofShard.size(), from + MAX_IDS_PER_HEARTBEAT));
                heartbeats.add(new TransactionCommand.Heartbeat(some.get(0).slot, ids(some, false), ids(some, true)));
            }
        }
        return Futures.all(heartbeats.stream().map(heartbeat -> Participants.send(store, heartbeat)));
    }

    private static List<TransactionId> ids(List<Report> reports, boolean finished) {
        return reports.stream()
                .filter(report -> report.finished == finished)
                .map(Report::id)
                .toList();
    }

    private List<Report> takeReports(Store store) {
        List<Report> reports = new ArrayList<>();
        List<TwoPhaseCommit> lasting = new ArrayList<>();
        long nowNanos = store.nanoTime();
        synchronized (this) {
            finished.forEach(id -> reports.add(new Report(id.primarySlot(), id, true)));
            finished.clear();
            commits.forEach((commit, running) -> {
                long ageNanos = nowNanos - running.sinceNanos;
                if (commit.sendsHeartbeats() && ageNanos >= PERIOD_NANOS && ageNanos < MAX_AGE_NANOS) {
                    lasting.add(commit);
                }
            });
        }
        for (TwoPhaseCommit commit : lasting) {
            List<Integer> slots = new ArrayList<>(commit.preparedSlots());
            slots.add(commit.id().primarySlot());
            Participants.byShard(store, slots, slot -> slot)
                    .forEach(ofShard -> reports.add(new Report(ofShard.get(0), commit.id(), false)));
        }
        return reports;
    }

    /** Refuses new commits. The result completes when no commit is left. */
    CompletableFuture<Boolean> close() {
        boolean empty;
        synchronized (this) {
            closed = true;
            empty = commits.isEmpty();
        }
        if (empty) {
            drained.complete(true);
        }
        return drained;
    }

    /** Aborts the commits that are undecided, and finishes the others. */
    void resolveAll() {
        List<TwoPhaseCommit> remaining;
        synchronized (this) {
            remaining = List.copyOf(commits.keySet());
        }
        remaining.forEach(commit -> Futures.ignore(commit.resolve(), "ending a transaction of a closing node"));
    }
}
