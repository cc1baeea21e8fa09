package io.elastickv.embedded.internal.index;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.index.IndexProtocol.Answer;
import io.elastickv.embedded.internal.index.IndexProtocol.Request;
import io.elastickv.embedded.internal.index.IndexProtocol.Shard;
import io.elastickv.embedded.internal.index.IndexProtocol.Status;
import io.elastickv.embedded.internal.index.Matches.Match;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers one request from the replicas of this node. The answer comes within the request's waiting time. */
final class NodeSearch {

    private static final Logger LOG = LoggerFactory.getLogger(NodeSearch.class);

    /**
     * The clocks that decide which entries have expired. An entry may be left out only once the log has passed its
     * expiry, so a search that finds a later expiry is repeated with the next clock.
     */
    private enum TimeSource {
        /** A lease's time, which may be ahead of the leader's clock. */
        LEASE,
        LEADER,
        LOG
    }

    private final NodeIndexes.Host host;
    private final @Nullable IndexWorker worker;
    private final Request request;
    private final Executor searcher;
    private final byte[] prefix;
    private final long deadlineNanos;

    /**
     * Creates a search.
     *
     * @param worker null if this node lacks the index
     * @param searcher reads the indexes and the values, and may block
     */
    NodeSearch(NodeIndexes.Host host, @Nullable IndexWorker worker, Request request, Executor searcher) {
        this.host = host;
        this.worker = worker;
        this.request = request;
        this.searcher = searcher;
        this.prefix = ReservedKeys.mapPrefix(request.index().map());
        this.deadlineNanos = host.store().nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.waitMillis());
    }

    CompletableFuture<Answer> start() {
        return start(TimeSource.LEASE);
    }

    private CompletableFuture<Answer> start(TimeSource clock) {
        boolean mayUseLeases = clock == TimeSource.LEASE;
        List<ReplicaWait> waits = new ArrayList<>();
        Map<EventLoop, List<ReplicaWait>> byLoop = new LinkedHashMap<>();
        for (Shard shard : request.shards()) {
            ReplicaWait wait = new ReplicaWait(host, worker, prefix, shard);
            waits.add(wait);
            if (wait.replica == null) {
                wait.giveUp();
            } else if (!mayUseLeases || !wait.startUnderLease()) {
                byLoop.computeIfAbsent(wait.replica.group().loop(), loop -> new ArrayList<>())
                        .add(wait);
            }
        }
        // With one task per loop, the read index requests of all shards share their frames.
        byLoop.forEach(
                (loop, some) -> loop.executeUnlessEnded(() -> some.forEach(wait -> wait.startOnLoop(mayUseLeases))));
        CompletableFuture<List<Status>> ready = Futures.all(waits.stream().map(wait -> wait.outcome));
        Runnable cancelTimer = ready.isDone()
                ? () -> {}
                : host.store()
                        .scheduler()
                        .after(deadlineNanos - host.store().nanoTime(), () -> waits.forEach(ReplicaWait::giveUp));
        return ready.thenComposeAsync(
                statuses -> {
                    cancelTimer.run();
                    return Futures.guarded(() -> search(waits, statuses, clock)).exceptionally(failure -> {
                        LOG.debug(
                                "{}: a search has failed, so the caller asks another replica",
                                request.index(),
                                failure);
                        return Answer.of(waits.size(), Status.UNAVAILABLE);
                    });
                },
                searcher);
    }

    private CompletableFuture<Answer> search(List<ReplicaWait> waits, List<Status> statuses, TimeSource clock) {
        if (worker == null) {
            return completedFuture(new Answer(statuses, Matches.NONE, null, 0, List.of()));
        }
        IndexQuery query = request.query();
        List<ReplicaWait> ready = new ArrayList<>(waits);
        ready.removeIf(wait -> wait.outcome.join() != Status.ANSWERED);
        List<Matches> parts = new ArrayList<>();
        List<CompletableFuture<CommandResult>> advances = new ArrayList<>();
        String failure = worker.function.obstacle();
        for (ReplicaWait wait : ready) {
            ReplicaIndex index = Objects.requireNonNull(wait.index);
            long nowMillis = clock == TimeSource.LOG ? wait.logMillis : Math.max(wait.logMillis, wait.readMillis);
            TableSearch search = new TableSearch(index.table, query.sharedBy(ready.size()), nowMillis);
            parts.add(search.run());
            if (search.latestExpiryMillis > wait.logMillis) {
                if (wait.underLease) {
                    return start(TimeSource.LEADER);
                }
                advances.add(advanceTime(wait));
            }
            failure = search.failure != null ? search.failure : failure;
            search.failedKeys.forEach(key -> index.retry(Rows.concat(prefix, key)));
        }
        if (!advances.isEmpty()) {
            return Futures.all(advances.stream()).thenCompose(done -> start(TimeSource.LOG));
        }
        Matches matches = Matches.merge(query, parts);
        matches = query.detail() == Detail.VALUES ? withValues(matches, ready) : matches;
        for (ReplicaWait wait : ready) {
            if (Objects.requireNonNull(wait.replica).stateMachine().state() != wait.state) {
                return completedFuture(Answer.of(waits.size(), Status.MOVED));
            }
        }
        List<IndexProtocol.Sample> samples = request.checkedWorker() == worker.id ? List.of() : worker.samples();
        return completedFuture(new Answer(statuses, matches, failure, worker.id, samples));
    }

    private CompletableFuture<CommandResult> advanceTime(ReplicaWait wait) {
        int shard = Objects.requireNonNull(wait.replica).group().groupId();
        return host.store()
                .future((requests, _, completion) -> host.router()
                        .writeTo(shard, new Command.AdvanceTime(wait.readMillis), deadlineNanos, completion));
    }

    /** Adds the current values, which may be newer than the rows. The caller checks that each value matches. */
    private Matches withValues(Matches found, List<ReplicaWait> shards) {
        int maxBytes = request.query().maxBytes();
        List<Match> rows = new ArrayList<>();
        long bytes = 0;
        for (Match match : found.rows()) {
            if (bytes >= maxBytes) {
                return new Matches(0, rows, rows.get(rows.size() - 1).row());
            }
            StoredValue value = read(Rows.concat(prefix, Rows.keyOf(match.row())), shards);
            if (value != null) {
                rows.add(value.value().length > maxBytes ? match : new Match(match.row(), value));
                bytes += match.row().length + value.value().length;
            }
        }
        return new Matches(0, rows, found.resumeRow());
    }

    private static @Nullable StoredValue read(byte[] key, List<ReplicaWait> shards) {
        int slot = KeySlot.of(key);
        for (ReplicaWait shard : shards) {
            if (shard.slots.contains(slot)) {
                return storeOf(shard).get(slot, key);
            }
        }
        throw new IllegalStateException("a shard has gained slots during the search");
    }

    private static ShardStore storeOf(ReplicaWait wait) {
        return Objects.requireNonNull(wait.state).store;
    }
}
