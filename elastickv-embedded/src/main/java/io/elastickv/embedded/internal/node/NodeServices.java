package io.elastickv.embedded.internal.node;

import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Functions;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.commit.TwoPhaseCommit;
import io.elastickv.embedded.internal.coordination.NodeCoordination;
import io.elastickv.embedded.internal.function.NodeFunctions;
import io.elastickv.embedded.internal.map.MapFormat;
import io.elastickv.embedded.internal.map.StoreMap;
import io.elastickv.embedded.internal.node.base.Callbacks;
import io.elastickv.embedded.internal.node.replica.NodeContext;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.routing.Store;
import io.elastickv.embedded.internal.watch.ChangePolls;
import io.elastickv.embedded.internal.watch.Decoder;
import io.elastickv.embedded.internal.watch.KeyWatch;
import java.util.function.Supplier;

/** What applications use beside the plain store: maps, watches, coordination and functions. */
final class NodeServices {
    private static final long SETTLE_MILLIS = 1_000;

    final NodeCoordination coordination;
    final Functions functions;
    private final Store store;
    private final ChangePolls polls;
    private final Backups backups;
    private final NodeContext context;

    NodeServices(NodeContext context, Store store, Callbacks callbacks, Backups backups, Supplier<String> clusterId) {
        String self = context.config().name();
        this.context = context;
        this.store = store;
        this.backups = backups;
        this.polls = new ChangePolls(store, callbacks.listening(), clusterId);
        this.coordination = new NodeCoordination(self, store, map("ekv.latches", Codecs.utf8(), Codecs.int64()));
        this.functions = new NodeFunctions(
                self, store, context.router(), context.channel().rpc(), callbacks.functions());
    }

    <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return new StoreMap<>(store, polls, backups, new MapFormat<>(name, keys, values));
    }

    Watch<Bytes, Bytes> watch(Bytes key, boolean exact) {
        return new KeyWatch<>(polls, store, key, exact, Decoder.RAW);
    }

    /** Begins with what is done every now and then. */
    void begin() {
        context.threads().every(SETTLE_MILLIS, () -> context.hosts().values().forEach(this::settle));
    }

    private void settle(ShardHost host) {
        if (host.group().status().role() == Role.LEADER) {
            host.loop()
                    .executeUnlessEnded(() -> TwoPhaseCommit.settle(
                            store, host.stateMachine().system(), host.group().clockMillis()));
        }
    }
}
