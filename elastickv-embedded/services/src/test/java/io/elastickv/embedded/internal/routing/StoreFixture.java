package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.CallbackBatcher;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.map.MapPolicies;
import io.elastickv.embedded.internal.raft.ClockedLoops;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.FakeSnapshots;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.StartingPoint;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shared.ExpiryChecks;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.transaction.Transactions;
import io.elastickv.embedded.internal.transaction.commit.Coordinators;
import io.elastickv.embedded.internal.transport.RpcHandler;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A store with two shards, each of which has a single voter. All components are real, and there is no network. */
public final class StoreFixture implements AutoCloseable {

    final ControllableClock clock = new ControllableClock();
    final NodeLog log;
    public final EventLoop loop;
    public final Router router;
    public final Store store;
    public final Map<Integer, RpcHandler> handlers = new HashMap<>();

    /** Counts the queries that the shards hand to a reader thread, such as those for a page or the size of a map. */
    final AtomicInteger longReads = new AtomicInteger();

    /** Runs the queries that {@link #longReads} counts. */
    volatile Executor readers = Runnable::run;

    Consumer<ReplicaGroup> beforeStart = group -> {};

    private final ExecutorService callbacks = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "test-callbacks");
        thread.setDaemon(true);
        return thread;
    });
    private final List<ShardStateMachine> machines = new ArrayList<>();

    /** Handles calls to other nodes. Most tests make no such calls. */
    volatile RpcSender<String> others = (peer, method, payload, timeoutNanos, callback) -> {
        throw new AssertionError("called " + peer);
    };

    public StoreFixture(Path directory) {
        log = NodeLog.open(NodeLogOptions.of(directory, "n1").withDurability(SyncMode.MEMORY));
        loop = ClockedLoops.create("test-loop", log, clock::nanoTime, clock::wallMillis);
        loop.start();
        router = new Router(
                "n1",
                new RpcStub(
                        (peer, method, payload, timeoutNanos, callback) ->
                                others.call(peer, method, payload, timeoutNanos, callback),
                        handlers::put),
                1000,
                64 << 20,
                Backoff.RANDOM,
                clock);
        Store plain = new Store(router, new CallbackBatcher(callbacks), Duration.ofSeconds(20));
        store = plain.with(new Transactions(
                plain, new Coordinators(clock::wallMillis), ForkJoinPool.commonPool(), ForkJoinPool.commonPool()));
    }

    MapPolicies policies(SizeBounds bounds, Map<String, MapPolicy> configured) {
        var host = new ExpiryChecks.Host(
                store::nanoTime, clock::wallMillis, store.direct()::after, store::callback, store::hasEnded);
        return new MapPolicies(store, bounds, configured, new ExpiryChecks(host), () -> "cluster");
    }

    /** Registers the shards with the router, and tells the router that cluster version 2 is active. */
    public StoreFixture open() {
        openWithOlderMembers();
        router.activated(ClusterVersion.SECOND);
        return this;
    }

    /** Registers the shards with the router, without activating cluster version 2. */
    public void openWithOlderMembers() {
        List<Claim> claims = new ArrayList<>();
        List<ReplicaGroup> groups = new ArrayList<>();
        for (int id = 0; id < 2; id++) {
            SlotRange slots = id == 0 ? new SlotRange(0, 8191) : new SlotRange(8192, KeySlot.COUNT - 1);
            claims.add(new Claim(id, 1, List.of(slots), List.of("n1")));
            ShardStateMachine machine = ShardStateMachine.create(
                    id, 1, SlotRanges.of(List.of(slots)), StorageKind.HEAP, StorageOptions.DEFAULTS);
            machines.add(machine);
            RaftCore core = new RaftCore(
                    RaftConfig.of("n1"),
                    RestoredState.empty(Configuration.of(List.of("n1"))),
                    System.nanoTime(),
                    System.currentTimeMillis(),
                    new SplittableRandom(1));
            ReplicaGroup group = new ReplicaGroup(
                    loop,
                    core,
                    log.group(id),
                    (peer, groupId, message) -> {
                        throw new AssertionError("sent to " + peer);
                    },
                    new StateMachine() {
                        @Override
                        public Object apply(long index, byte[] payload) {
                            return machine.apply(index, payload);
                        }

                        @Override
                        public void skip(long index) {
                            machine.skip(index);
                        }

                        @Override
                        public void describe(byte[] payload, Changes changes) {
                            machine.describe(payload, changes);
                        }

                        @Override
                        public long logTimeMillis() {
                            return machine.logTimeMillis();
                        }
                    },
                    new FakeSnapshots(),
                    new GroupListener() {
                        @Override
                        public void leaderChanged(int groupId, long term, @Nullable String leader) {
                            router.route(groupId).learn(term, leader);
                        }

                        @Override
                        public void failed(int groupId, String reason, Throwable cause) {
                            throw new AssertionError(reason, cause);
                        }
                    },
                    "n1",
                    StartingPoint.EMPTY);
            beforeStart.accept(group);
            groups.add(group);
            router.localAdded(
                    id,
                    new ShardEndpoint(
                            group,
                            machine,
                            read -> {
                                longReads.incrementAndGet();
                                readers.execute(read);
                            },
                            router.gate()));
        }
        router.open(claims, id -> loop);
        loop.execute(() -> groups.forEach(group -> {
            group.start();
            group.leadership().campaign();
        }));
        assertThat(handlers.keySet())
                .containsExactlyInAnyOrder(RpcMethods.WRITE, RpcMethods.READ, RpcMethods.WAIT_CAUSE);
    }

    @Override
    public void close() {
        router.shutDown("the test has ended");
        loop.close();
        log.close();
        machines.forEach(ShardStateMachine::close);
        callbacks.shutdownNow();
    }
}
