package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Fitness;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Replica;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Request;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.DismissalMark;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in a {@link GroupRecovery}: it ignores the dismissed instances, reports, and rebuilds groups.
 * Thread-safe.
 */
final class Survivor {
    private static final Logger LOG = LoggerFactory.getLogger(Survivor.class);
    private static final RpcMethod<byte[]> SURVEY = RpcMethod.raw(RpcMethods.RECOVERY_SURVEY, 2_000_000_000L);
    private static final long FIRST_REFUSAL_NANOS = 5_000_000_000L;
    private static final int MAX_DOUBLINGS = 6;
    private static final int MAX_DISMISSED = 256;

    private record Refusal(int count, long untilNanos) {}

    private final LifecycleContext context;
    private final NodeAccess access;
    private final Peers peers;
    private final NodeDirectory directory;
    private final SavedData saved;
    private final Supplier<Fitness> fitness;
    private final Map<Integer, Refusal> refusals = new ConcurrentHashMap<>();
    /** The assignments that have ended. Used only by the polling thread. */
    private final Map<Rebuild, ReplicaRebuilder.Progress> outcomes = new HashMap<>();
    /** The oldest directory comes first. Changed only by the control thread. */
    private volatile List<String> dismissed;

    Survivor(LifecycleContext context, NodeAccess access, SavedData saved, Supplier<Fitness> fitness) {
        this.context = context;
        this.access = access;
        this.peers = access.context().peers();
        this.directory = Objects.requireNonNull(access.context().directory());
        this.saved = saved;
        this.fitness = fitness;
        this.dismissed = DismissalMark.read(directory.files(), directory.path());
        peers.dismiss(dismissed);
        access.context()
                .channel()
                .rpc()
                .register(
                        RpcMethods.RECOVERY_SURVEY,
                        (from, payload, responder) -> answer(
                                Request.decode(payload),
                                report -> responder.reply(
                                        report.map(SurvivorReport::encode).orElse(new byte[0]))));
    }

    /** Returns the reports of this node and of the connected nodes that answer in time. Blocks. */
    List<SurvivorReport> survey(Request request) {
        CompletableFuture<Optional<SurvivorReport>> own = new CompletableFuture<>();
        answer(request, own::complete);
        List<CompletableFuture<Optional<SurvivorReport>>> asked = new ArrayList<>(List.of(own));
        peers.others()
                .forEach(node -> asked.add(SURVEY.call(
                                access.context().channel().rpc(), node, request.encode())
                        .thenApply(reply ->
                                reply.answer().filter(bytes -> bytes.length > 0).map(SurvivorReport::decode))));
        context.environment()
                .await(CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new)), SURVEY.timeoutNanos());
        return asked.stream()
                .flatMap(one -> one.getNow(Optional.empty()).stream())
                .toList();
    }

    /** Stops the dismissed instances that have returned, and may be unable to read the record. */
    void notifyDismissed() {
        for (String node : peers.others()) {
            if (peers.isDismissed(node)) {
                byte[] notice = new Request(access.membership().clusterId(), dismissed, Map.of()).encode();
                SURVEY.send(access.context().channel().rpc(), node, notice);
            }
        }
    }

    private void answer(Request request, Consumer<Optional<SurvivorReport>> answer) {
        access.context().threads().control(() -> {
            String cluster = access.membership().clusterId();
            // A node that is opening its replicas must not report that it has none.
            boolean isNew = cluster.isEmpty() && !NodeDirectory.hasCluster(directory.path());
            boolean takesPart = (isNew || cluster.equals(request.cluster())) && ignore(request.dismissed());
            if (takesPart
                    && (isNew || access.membership().isSettled())
                    && !context.node().hasEnded()) {
                report(request, report -> answer.accept(Optional.of(report)));
            } else {
                answer.accept(Optional.empty());
            }
        });
    }

    /** Returns whether this node continues, and will never listen to these directories again. */
    private boolean ignore(List<String> directories) {

        if (!dismissed.containsAll(directories)) {
            List<String> all = Stream.concat(
                            dismissed.stream().skip(Math.max(0, dismissed.size() - MAX_DISMISSED)),
                            directories.stream())
                    .distinct()
                    .toList();
            try {
                DismissalMark.write(directory, all);
            } catch (IOException e) {
                LOG.warn(
                        "node {} cannot take part in a recovery until it can write to {}: {}",
                        context.name(),
                        directory.path(),
                        e.toString());
                return false;
            }
            dismissed = all;
            peers.dismiss(all);
        }
        if (directories.contains(context.node().self().directory())) {
            context.node()
                    .fail("the cluster has declared this node lost and continues without it. Restart this instance");
            return false;
        }
        return true;
    }

    private void report(Request request, Consumer<SurvivorReport> answer) {
        List<ShardHost> hosts = List.copyOf(access.context().hosts().values());
        Map<Integer, Configuration> committed = access.membership().members().all();
        Set<Integer> groups = new TreeSet<>(committed.keySet());
        groups.addAll(request.shipped().keySet());
        Set<Integer> refused = new TreeSet<>();
        refusals.forEach((group, refusal) -> {
            if (context.nanos() - refusal.untilNanos < 0) {
                refused.add(group);
            }
        });
        long room = access.host()
                .memory()
                .map(memory -> Math.max(0, memory.limitBytes().orElse(Long.MAX_VALUE) - memory.usedBytes()))
                .orElse(0L);
        CatalogState catalog = access.placement().catalog().state();
        Set<Integer> ended = new TreeSet<>(catalog.orphans(groups));
        // A merge deletes the replicas of its emptied shard before it ends, and may need this recovery in order to end.
        ended.addAll(catalog.tombstones().keySet());
        SurvivorReport report = new SurvivorReport(
                context.id(),
                fitness.get(),
                room,
                new ConcurrentHashMap<>(),
                committed,
                ended,
                refused,
                ConcurrentHashMap.newKeySet());
        AtomicInteger open = new AtomicInteger(hosts.size() + 1);
        Runnable done = () -> {
            if (open.decrementAndGet() == 0) {
                answer.accept(report);
            }
        };
        for (ShardHost host : hosts) {
            host.loop().executeUnlessEnded(() -> {
                if (host.group().serves()) {
                    report.replicas()
                            .put(
                                    host.groupId(),
                                    describe(host, request.shipped().get(host.groupId())));
                } else {
                    report.busy().add(host.groupId());
                }
                done.run();
            });
        }
        done.run();
    }

    private Replica describe(ShardHost host, @Nullable EntryId shipped) {
        CatalogShard recorded = access.placement().catalog().state().shards().get(host.groupId());
        ShardStateMachine.Ownership own = host.stateMachine().ownership();
        ReplicaGroup group = host.group();
        ReplicaStatus status = group.status();
        return new Replica(
                group.leadership().candidacy(),
                status.leader() != null,
                !status.stateLost() && status.lastIndex() > 0,
                shipped != null && group.shipping().log().hasReached(shipped),
                recorded != null
                        && recorded.epoch() > own.epoch()
                        && !own.slots().ranges().equals(List.of(recorded.slots())),
                status.appliedIndex());
    }

    /** Advances the rebuilds that the record assigns to this node. Must be called by the polling thread. */
    void rebuild(ClusterRecord seen) throws IOException {
        outcomes.keySet().retainAll(seen.rebuilds.values());
        for (Rebuild task : seen.rebuilds.values()) {
            if (!task.host().equals(context.id())) {
                continue;
            }
            ReplicaRebuilder.Progress progress =
                    Objects.requireNonNullElseGet(outcomes.get(task), () -> saved.rebuilder.advance(task));
            if (progress == ReplicaRebuilder.Progress.DONE) {
                outcomes.put(task, progress);
                refusals.remove(task.group());
            } else if (progress != ReplicaRebuilder.Progress.RUNNING) {
                outcomes.put(task, progress);
                int count = refusals.getOrDefault(task.group(), new Refusal(0, 0)).count;
                refusals.put(
                        task.group(),
                        new Refusal(
                                Math.min(MAX_DOUBLINGS, count + 1), context.nanos() + (FIRST_REFUSAL_NANOS << count)));
                saved.records.update(
                        record -> RecordMachine.refuse(record, task, progress == ReplicaRebuilder.Progress.DAMAGED));
            }
        }
    }
}
