package io.elastickv.embedded.internal.index;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.CodecException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.ShardCalls;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.index.IndexProtocol.Answer;
import io.elastickv.embedded.internal.index.IndexProtocol.IndexId;
import io.elastickv.embedded.internal.index.IndexProtocol.Request;
import io.elastickv.embedded.internal.index.IndexProtocol.Shard;
import io.elastickv.embedded.internal.index.IndexProtocol.Status;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link IndexQuery} in all shards, with one request per node. A shard's replicas are tried in turn, the local
 * replica first. If slots have moved, the search starts again, so that each slot is covered exactly once. The stages
 * run one after another, on the executor of the caller's store.
 */
final class IndexSearch {

    private static final long FIRST_WAIT_NANOS = 500_000_000L;

    /** Ends a search that may neither scan nor wait for a build. */
    static final class NotIndexed extends RuntimeException {
        private static final long serialVersionUID = 1;

        NotIndexed() {
            super(null, null, false, false);
        }
    }

    /** A shard that has not been answered, with the outcomes so far by node. */
    private record Open(ShardRoute route, Shard shard, Map<String, Status> tried) {
        boolean has(Status status) {
            return tried.containsValue(status);
        }
    }

    private final Store store;
    private final IndexId id;
    private final NodeIndexes.Declared index;
    private final NodeIndexes.Host host;
    private final IndexQuery query;
    private final boolean onlyIndexed;
    private final long deadlineNanos;
    private final List<Open> open = new ArrayList<>();
    private final List<Matches> parts = new ArrayList<>();
    private final CompletableFuture<Matches> result = new CompletableFuture<>();
    private String obstacle = "no replica of a shard has answered. Check the state of the cluster.";
    private int attempts;

    IndexSearch(Store store, IndexId id, NodeIndexes.Declared index, IndexQuery query, boolean onlyIndexed) {
        this.store = store;
        this.id = id;
        this.index = index;
        this.host = index.host();
        this.query = query;
        this.onlyIndexed = onlyIndexed;
        this.deadlineNanos = store.deadlineNanos();
    }

    CompletableFuture<Matches> start() {
        index.worker().checkInputs();
        then(
                store.<RouteTable>future((requests, deadline, completion) ->
                        requests.whenOpen(deadline, completion, () -> completion.success(requests.openTable()))),
                this::begin);
        return result;
    }

    private <T> void then(CompletableFuture<T> step, Consumer<T> next) {
        // The step may be complete already, and an asynchronous caller's thread must not continue the search.
        Futures.consume(
                step.thenAcceptAsync(next, store::callback),
                done -> {},
                failure -> store.callback(() -> result.completeExceptionally(failure)));
    }

    private void begin(RouteTable table) {
        open.clear();
        parts.clear();
        for (ShardRoute route : table.shards()) {
            table.slotsOf(route)
                    .forEach(slots -> open.add(new Open(route, new Shard(route.id(), slots), new TreeMap<>())));
        }
        askNext();
    }

    private void askNext() {
        if (index.worker().isDropped()) {
            throw ApiMapping.invalid(id + ": The index has been dropped on this node. Declare the index again.");
        }
        if (open.isEmpty()) {
            result.complete(Matches.merge(query, parts));
            return;
        }
        if (leftNanos() <= 0 || store.hasEnded()) {
            throw failure();
        }
        Map<String, List<Open>> byNode = new LinkedHashMap<>();
        for (Open shard : open) {
            if (shard.has(Status.MOVED)) {
                startAgain();
                return;
            }
            String node = choose(shard, byNode.keySet());
            if (node != null) {
                byNode.computeIfAbsent(node, _ -> new ArrayList<>()).add(shard);
            }
        }
        if (byNode.isEmpty()) {
            continueWithoutIndex();
            return;
        }
        IndexQuery share = query.sharedBy(byNode.size());
        then(
                Futures.all(byNode.entrySet().stream().map(asked -> ask(asked.getKey(), asked.getValue(), share))),
                answers -> {
                    Iterator<Answer> next = answers.iterator();
                    byNode.forEach((node, shards) -> accept(node, shards, next.next()));
                    open.removeIf(shard -> shard.has(Status.ANSWERED));
                    askNext();
                });
    }

    /** Prefers this node, then a node that gets a request anyway, and then the leader. */
    private @Nullable String choose(Open shard, Set<String> asked) {
        if (host.router().endpoint(shard.route.id()) != null && !shard.tried.containsKey(host.self())) {
            return host.self();
        }
        String leader = shard.route.leader();
        return shard.route.replicas().stream()
                .filter(node -> !shard.tried.containsKey(node)
                        && !node.equals(host.self())
                        && host.rpc().reaches(node))
                .min(Comparator.comparingInt(node -> asked.contains(node) ? 0 : node.equals(leader) ? 1 : 2))
                .orElse(null);
    }

    private CompletableFuture<Answer> ask(String node, List<Open> shards, IndexQuery share) {
        long waitNanos = Math.max(0, Math.min(leftNanos(), FIRST_WAIT_NANOS << Math.min(attempts, 6)));
        boolean local = node.equals(host.self());
        IndexId shared = local ? id : index.worker().definition.sharedId();
        // If the version proves nothing, a random version makes the other node answer that the caller may scan.
        Request request = new Request(
                shared != null ? shared : new IndexId(id.map(), id.name(), index.worker().id),
                local ? index.worker().id : index.peers().checkedWorker(node, store.nanoTime()),
                (int) TimeUnit.NANOSECONDS.toMillis(waitNanos),
                shards.stream().map(Open::shard).toList(),
                share);
        if (local) {
            return new NodeSearch(host, index.worker(), request, store::callback).start();
        }
        return new RpcMethod<>(RpcMethods.INDEX_QUERY, 2 * waitNanos, Answer::decode)
                .within(leftNanos())
                .call(host.rpc(), node, ByteWriter.encode(request))
                .thenApply(reply -> reply.answer().orElseGet(() -> Answer.of(shards.size(), Status.UNAVAILABLE)));
    }

    private void accept(String node, List<Open> shards, Answer answer) {
        boolean usable = index.peers().agrees(node, answer, store.nanoTime());
        if (usable && answer.failure() != null) {
            throw onlyIndexed ? new NotIndexed() : new CodecException(answer.failure());
        }
        if (usable) {
            parts.add(answer.matches());
        }
        for (int i = 0; i < shards.size(); i++) {
            Status status = answer.statuses().get(i);
            boolean isCurrent = status == Status.ANSWERED || status == Status.BEHIND || status == Status.NO_ROOM;
            shards.get(i).tried.put(node, !usable && isCurrent ? Status.MISSING : status);
            if (status == Status.BEHIND) {
                obstacle = "node " + node + " is still building the index, or its function is too slow or hangs."
                        + " Try again, or use withTimeout on the map.";
            } else if (status == Status.BLOCKED) {
                obstacle = "a transaction that writes to the map has not ended. Try again.";
            }
        }
    }

    /** Decides what to do when all replicas of the open shards have been tried. */
    private void continueWithoutIndex() {
        if (onlyIndexed) {
            throw new NotIndexed();
        }
        // A node of an earlier release fails the request, just like a node that is down.
        boolean mayBeOld = !store.isActive(ClusterFeature.INDEXES);
        List<SlotRange> unchecked = new ArrayList<>();
        for (Open shard : open) {
            boolean isSilent = !shard.has(Status.MISSING) && !shard.has(Status.NO_ROOM);
            // If only the local index can be trusted, the query scans when that index is late or has no room.
            boolean mayBypass = index.worker().definition.version.hasInputs() && shard.has(Status.MISSING);
            boolean isLate = leftNanos() < store.timeout().toNanos() / 2;
            if ((shard.has(Status.BEHIND) && !(mayBypass && isLate))
                    || (isSilent && (!mayBeOld || shard.has(Status.BLOCKED) || shard.tried.containsKey(host.self())))) {
                startAgain();
                return;
            }
            shard.tried.forEach((node, status) -> {
                if (status == Status.NO_ROOM && !mayBypass) {
                    throw new OverloadedException(IndexWorker.noRoom(id, node), Duration.ofMinutes(1));
                }
            });
            if (isSilent) {
                unchecked.add(shard.shard.slots());
            }
        }
        List<SlotRange> slots = open.stream().map(shard -> shard.shard.slots()).toList();
        long nanos =
                index.worker().definition.version.hasInputs() ? store.timeout().toNanos() : leftNanos();
        then(index.scans().scan(query, slots, unchecked, nanos), scanned -> {
            parts.add(scanned);
            result.complete(Matches.merge(query, parts));
        });
    }

    /** Starts again after ordinary reads of the open shards, which wait for a leader and update the routes. */
    private void startAgain() {
        Stream<CompletableFuture<QueryResult.Count>> reads = open.stream()
                .filter(shard -> !shard.has(Status.BEHIND) && !shard.has(Status.BLOCKED))
                .flatMap(shard -> Stream.of(
                        shard.shard.slots().first(), shard.shard.slots().last()))
                .map(slot -> store.until(deadlineNanos)
                        .future(ShardCalls.query(
                                slot, new Query.SlotSize(slot), QueryResult.Count.class, count -> count)));
        then(
                Futures.all(reads),
                counts -> store.after(
                        Math.min(leftNanos(), Backoff.NO_LEADER.nanos(attempts++)),
                        () -> then(completedFuture(host.router().openTable()), this::begin)));
    }

    private long leftNanos() {
        return deadlineNanos - store.nanoTime();
    }

    private UnavailableException failure() {
        return new UnavailableException(id
                + (store.hasEnded()
                        ? ": The node is closed or has stopped serving."
                        : ": The query timed out, because " + obstacle));
    }
}
