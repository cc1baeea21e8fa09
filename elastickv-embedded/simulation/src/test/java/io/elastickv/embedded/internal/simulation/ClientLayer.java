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
import io.elastickv.embedded.internal.queue.NodeQueues;
import io.elastickv.embedded.internal.raft.core.model.Role;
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
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The production client layer of one simulated process. The services are assembled as in {@code NodeServices}. */
final class ClientLayer {

    final SimProcess process;
    final ProcessScheduler scheduler;
    final ProcessRouting routing;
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

    ClientLayer(SimProcess process, ServiceRun run, SplittableRandom random) {
        this.process = process;
        scheduler = new ProcessScheduler(process, run.threads, random);
        routing = new ProcessRouting(process, scheduler);
        String self = process.node.name;
        Executor callbacks = scheduler::execute;
        Executor threads = run.plan.blockingBodies ? scheduler::executeBlocking : callbacks;
        Executor bodies = run.plan.slowBodies ? scheduler.slow(threads) : threads;

        coordinators = new Coordinators(process.node::wallMillis);
        Store plain = new Store(routing.router, new CallbackBatcher(callbacks), run.plan.timeout);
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
                new NodeFunctions(self, store, routing.router, new FunctionPeers(), transactions.executor(), bodies);
        routing.register(RpcMethods.CALL_FUNCTION, nodeFunctions.handler());
        functions = nodeFunctions;
        // The application's executor is sometimes busy for longer than a visibility timeout.
        Executor handlers = task -> scheduler.schedule(
                random.nextInt(12) == 0 ? random.nextLong(3_000 * MILLI) : 1, () -> scheduler.executeBlocking(task));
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

    /** Opens the router and starts the periodic tasks. */
    void start(long thirdVersionNanos, long fourthVersionNanos) {
        routing.start(thirdVersionNanos, fourthVersionNanos);
        scheduler.every(Resolver.PERIOD_MILLIS * MILLI, () -> {
            resolveAbandonedTransactions();
            sweepPages();
        });
        scheduler.every(SessionExpiry.CHECK_MILLIS * MILLI, this::checkLeases);
        scheduler.every(100 * MILLI, subscribers::help);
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
        return queues.closeAsync()
                .thenCompose(returned -> coordination.closeAsync())
                .thenCompose(released -> coordinators.close(store).thenApply(ended -> released));
    }

    <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return new StoreMap<>(store, maps, new MapFormat<>(name, keys, values));
    }

    <P, S, V> PartitionedMap<P, S, V> partitionedMap(
            String name, Codec<P> partitionKeys, Codec<S> sortKeys, Codec<V> values) {
        return StorePartitionedMap.create(store, maps, name, partitionKeys, sortKeys, values);
    }

    Watch<Bytes, Bytes> watch(Bytes key, boolean exact) {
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
