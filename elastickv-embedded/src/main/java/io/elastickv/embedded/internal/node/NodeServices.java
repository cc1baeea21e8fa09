package io.elastickv.embedded.internal.node;

import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Functions;
import io.elastickv.api.PartitionedMap;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.coordination.NodeCoordination;
import io.elastickv.embedded.internal.client.coordination.SessionExpiry;
import io.elastickv.embedded.internal.client.function.NodeFunctions;
import io.elastickv.embedded.internal.client.map.MapFormat;
import io.elastickv.embedded.internal.client.map.MapServices;
import io.elastickv.embedded.internal.client.map.SizeBounds;
import io.elastickv.embedded.internal.client.map.StoreMap;
import io.elastickv.embedded.internal.client.map.StorePartitionedMap;
import io.elastickv.embedded.internal.client.txn.CallExecutor;
import io.elastickv.embedded.internal.client.txn.Resolver;
import io.elastickv.embedded.internal.client.watch.ChangePolls;
import io.elastickv.embedded.internal.client.watch.Decoder;
import io.elastickv.embedded.internal.client.watch.KeyWatch;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.Callbacks;
import io.elastickv.embedded.internal.node.replica.NodeContext;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Creates the services that applications use in addition to the key-value store: maps, watches, coordination and
 * functions.
 */
final class NodeServices {
    final NodeCoordination coordination;
    final Functions functions;
    private final Store store;
    private final ChangePolls polls;
    private final MapServices maps;
    private final NodeContext context;
    private final Resolver resolver;

    NodeServices(
            NodeContext context,
            Store store,
            Callbacks callbacks,
            CallExecutor executor,
            Backups backups,
            Supplier<String> clusterId) {
        String self = context.config().name();
        this.context = context;
        this.store = store;
        this.resolver = new Resolver(store);
        Executor threads = callbacks.own();
        Store background = store.completingOn(threads);
        this.polls = new ChangePolls(background, callbacks.listening(), clusterId);
        this.maps = new MapServices(
                polls, backups, executor, new SizeBounds(self, background), threads, callbacks.functions());
        this.coordination = new NodeCoordination(
                self,
                store,
                context.threads().callbacks(),
                key -> watch(key, true).on(threads));
        NodeFunctions nodeFunctions = new NodeFunctions(
                self, store, context.router(), functionPeers(context.channel()), executor, callbacks.functions());
        context.channel().rpc().register(RpcMethods.CALL_FUNCTION, nodeFunctions.handler());
        this.functions = nodeFunctions;
    }

    private static NodeFunctions.Peers functionPeers(ClusterChannel channel) {
        return new NodeFunctions.Peers() {
            @Override
            public void call(String peer, byte[] request, long timeoutNanos, RpcCallback callback) {
                channel.rpc().call(peer, RpcMethods.CALL_FUNCTION, request, timeoutNanos, callback);
            }

            @Override
            public boolean reaches(String peer) {
                return channel.isConnected(peer);
            }
        };
    }

    <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return new StoreMap<>(store, maps, new MapFormat<>(name, keys, values));
    }

    <P, S, V> PartitionedMap<P, S, V> partitionedMap(
            String name, Codec<P> partitionKeys, Codec<S> sortKeys, Codec<V> values) {
        return StorePartitionedMap.create(store, maps, name, partitionKeys, sortKeys, values);
    }

    KeyWatch<Bytes, Bytes> watch(Bytes key, boolean exact) {
        return new KeyWatch<>(polls, store, key, exact, Decoder.RAW);
    }

    /** Starts the periodic task that finishes or resolves overdue transactions. */
    void begin() {
        context.threads()
                .every(Resolver.PERIOD_MILLIS, () -> context.hosts().values().forEach(this::settle));
        context.threads()
                .every(
                        SessionExpiry.CHECK_MILLIS,
                        () -> context.hosts().values().forEach(this::checkLeases));
    }

    private void checkLeases(ShardHost host) {
        if (host.stateMachine().system().leases.needsChecks()) {
            host.loop()
                    .executeUnlessEnded(() -> SessionExpiry.check(
                            store,
                            host.stateMachine().system().leases,
                            host.group().clockMillis(),
                            host.group().status().role() == Role.LEADER));
        }
    }

    private void settle(ShardHost host) {
        if (host.group().status().role() == Role.LEADER) {
            host.loop()
                    .executeUnlessEnded(() -> resolver.pass(
                            host.stateMachine().system(), host.group().clockMillis()));
        }
    }
}
