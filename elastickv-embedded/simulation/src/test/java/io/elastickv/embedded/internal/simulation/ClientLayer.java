package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Functions;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.function.NodeFunctions;
import io.elastickv.embedded.internal.hidden.PageSweeper;
import io.elastickv.embedded.internal.hidden.StoreInternals;
import io.elastickv.embedded.internal.lock.NodeCoordination;
import io.elastickv.embedded.internal.lock.SessionExpiry;
import io.elastickv.embedded.internal.map.MapFormat;
import io.elastickv.embedded.internal.map.MapServices;
import io.elastickv.embedded.internal.map.SizeBounds;
import io.elastickv.embedded.internal.map.StoreMap;
import io.elastickv.embedded.internal.map.StorePartitionedMap;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.queue.NodeQueues;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.set.Sets;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.topic.NodeMessages;
import io.elastickv.embedded.internal.transaction.Transactions;
import io.elastickv.embedded.internal.transaction.commit.Coordinators;
import io.elastickv.embedded.internal.transaction.commit.Resolver;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcHandler;
import io.elastickv.embedded.internal.watch.ChangePolls;
import io.elastickv.embedded.internal.watch.Decoder;
import io.elastickv.embedded.internal.watch.KeyWatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The production client layer of one simulated process. The services are those of the {@link RealNode}. With fixed
 * shards, there is no node, and the services are assembled as in {@code NodeServices}.
 */
final class ClientLayer {

    final SimProcess process;
    final ProcessScheduler scheduler;
    /** Null if the process runs a production node. */
    final @Nullable ProcessRouting routing;

    final Router router;
    final Store store;
    final Functions functions;
    final NodeInternals internals;
    final NodeCoordination coordination;
    final NodeQueues queues;
    final Sets sets;
    final NodeMessages messages;

    /** Whether the process has begun to close its services. */
    boolean closing;

    private final Coordinators coordinators;
    private final ChangePolls polls;
    private final Resolver resolver;
    private final PageSweeper sweeper;
    private final MapServices maps;
    private final CallbackBatcher subscribers;

    ClientLayer(SimProcess process, EmbeddedNode node) {
        this.process = process;
        scheduler = process.scheduler;
        router = NodeInspection.router(node);
        store = NodeInspection.services(node).store();
        functions = node.functions();
        internals = node.internals();
        coordination = NodeInspection.coordination(node);
        queues = NodeInspection.queues(node);
        sets = NodeInspection.sets(node);
        messages = (NodeMessages) node.messages();
        routing = null;
        coordinators = null;
        polls = null;
        resolver = null;
        sweeper = null;
        maps = null;
        subscribers = null;
    }

    ClientLayer(SimProcess process, ServiceRun run) {
        this.process = process;
        scheduler = process.scheduler;
        routing = new ProcessRouting(process, scheduler);
        router = routing.router;
        String self = process.node.name;
        Executor callbacks = scheduler::execute;
        Executor threads = run.plan.blockingBodies ? scheduler::executeBlocking : callbacks;
        Executor bodies = run.plan.slowBodies ? scheduler.slow(threads) : threads;

        coordinators = new Coordinators(process.node::wallMillis);
        Store plain = new Store(router, new CallbackBatcher(callbacks), run.plan.timeout);
        Transactions transactions = new Transactions(plain, coordinators, scheduler::executeBlocking, bodies);
        store = plain.with(transactions);
        resolver = new Resolver(store);
        sweeper = new PageSweeper(store, Runnable::run);
        polls = new ChangePolls(store.completingOn(callbacks), callbacks, () -> "simulation");
        // The workloads take no snapshots of maps, so the maps need no backup service.
        maps = new MapServices(
                polls,
                null,
                transactions.executor(),
                new SizeBounds(self, store.completingOn(callbacks)),
                callbacks,
                bodies);
        coordination = new NodeCoordination(self, store, callbacks, key -> watch(key, true));
        NodeFunctions nodeFunctions =
                new NodeFunctions(self, store, router, new FunctionPeers(), transactions.executor(), bodies);
        routing.register(RpcMethods.CALL_FUNCTION, nodeFunctions.handler());
        functions = nodeFunctions;
        Executor handlers = scheduler.busy(scheduler::executeBlocking);
        queues = new NodeQueues(store, nodeFunctions, callbacks, handlers);
        internals = new StoreInternals(store, nodeFunctions);
        sets = new Sets(store, nodeFunctions);
        subscribers = CallbackBatcher.forSubscribers(scheduler::executeBlocking);
        messages = new NodeMessages(self, store, polls, new PeerRpc(), callbacks, subscribers::add);
        messages.setReachableNodes(
                () -> run.simulation.nodeNames.stream().filter(routing::reaches).toList());
    }

    private final class PeerRpc implements io.elastickv.embedded.internal.transport.Rpc {
        @Override
        public void register(int method, RpcHandler handler) {
            routing.register(method, handler);
        }

        @Override
        public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
            routing.call(peer, method, payload, timeoutNanos, callback);
        }

        @Override
        public boolean reaches(String peer) {
            return routing.reaches(peer);
        }
    }

    private final class FunctionPeers implements NodeFunctions.Peers {
        @Override
        public void call(String peer, byte[] request, long timeoutNanos, RpcCallback callback) {
            routing.call(peer, RpcMethods.CALL_FUNCTION, request, timeoutNanos, callback);
        }

        @Override
        public boolean reaches(String peer) {
            return routing.reaches(peer);
        }
    }

    /**
     * Opens the router and starts the periodic tasks. The arguments are the times at which the process learns that a
     * cluster version is active.
     */
    void start(long thirdVersionNanos, long fourthVersionNanos) {
        router.activated(ClusterVersion.SECOND);
        if (thirdVersionNanos < fourthVersionNanos) {
            activateAt(thirdVersionNanos, ClusterVersion.THIRD);
        }
        activateAt(fourthVersionNanos, ClusterVersion.FOURTH);
        if (routing == null) {
            return;
        }
        routing.start();
        scheduler.every(Resolver.PERIOD_MILLIS * MILLI, () -> {
            resolveAbandonedTransactions();
            sweepPages();
        });
        scheduler.every(SessionExpiry.CHECK_MILLIS * MILLI, this::checkLeases);
        scheduler.every(100 * MILLI, subscribers::help);
    }

    private void activateAt(long nanos, int version) {
        long delayNanos = nanos - process.simulation.time.now();
        if (delayNanos <= 0) {
            router.activated(version);
        } else {
            scheduler.schedule(delayNanos, () -> router.activated(version));
        }
    }

    private void resolveAbandonedTransactions() {
        for (Replica replica : process.replicas.values()) {
            if (replica.group.status().role() == Role.LEADER) {
                process.loop().execute(() -> resolver.pass(replica.machine.system(), replica.group.clockMillis()));
            }
        }
    }

    private void sweepPages() {
        sweeper.round(process.replicas.values().stream()
                .filter(replica -> replica.group.status().role() == Role.LEADER)
                .map(replica -> replica.machine)
                .toList());
    }

    private void checkLeases() {
        for (Replica replica : process.replicas.values()) {
            if (replica.machine.system().leases.needsChecks()) {
                process.loop()
                        .execute(() -> SessionExpiry.check(
                                store,
                                replica.machine.system().leases,
                                replica.group.clockMillis(),
                                replica.group.status().role() == Role.LEADER));
            }
        }
    }

    /** Releases the messages, locks, leaderships and intents of this process. */
    CompletableFuture<Boolean> close() {
        if (process.real != null) {
            return CompletableFuture.supplyAsync(
                    () -> {
                        NodeInspection.services(process.real.node).close(true);
                        return true;
                    },
                    scheduler::executeBlocking);
        }
        return queues.closeAsync()
                .thenCompose(returned -> coordination.closeAsync())
                .thenCompose(released -> coordinators.close(store).thenApply(ended -> released));
    }

    <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return process.real != null
                ? process.real.node.map(name, keys, values)
                : new StoreMap<>(store, maps, new MapFormat<>(name, keys, values));
    }

    <P, S, V> PartitionedMap<P, S, V> partitionedMap(
            String name, Codec<P> partitionKeys, Codec<S> sortKeys, Codec<V> values) {
        return process.real != null
                ? process.real.node.partitionedMap(name, partitionKeys, sortKeys, values)
                : StorePartitionedMap.create(store, maps, name, partitionKeys, sortKeys, values);
    }

    Watch<Bytes, Bytes> watch(Bytes key, boolean exact) {
        if (process.real != null) {
            return exact ? process.real.node.watch(key) : process.real.node.watchPrefix(key);
        }
        return new KeyWatch<>(polls, store, key, exact, Decoder.RAW);
    }

    /** Blocks the calling thread for a span of virtual time. */
    void sleep(long nanos) {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        scheduler.schedule(nanos, () -> over.complete(true));
        store.await(false, here -> over);
    }

    /** Returns whether this process knows that cluster version 3 is active. */
    boolean isUpgraded() {
        return store.isActive(ClusterFeature.COLLECTIONS);
    }

    /** Returns whether the process still exists. It may be paused. */
    boolean isAlive() {
        return process.node.process() == process;
    }

    @Override
    public String toString() {
        return process.node.name;
    }
}
