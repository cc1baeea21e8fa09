package io.elastickv.embedded.internal.engine.host;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterView;
import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.engine.BatchingRpc;
import io.elastickv.embedded.internal.engine.ConsensusEngine;
import io.elastickv.embedded.internal.engine.EngineHost;
import io.elastickv.embedded.internal.engine.EngineRoster;
import io.elastickv.embedded.internal.engine.replica.HostedShard;
import io.elastickv.embedded.internal.engine.replica.ReplicaContext;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.AbstractNode;
import io.elastickv.embedded.internal.node.Lifecycle;
import io.elastickv.embedded.internal.node.NodeServices;
import io.elastickv.embedded.internal.node.ServiceContext;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.control.ControlClient;
import io.elastickv.embedded.internal.replicas.directory.NodeDisk;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.routing.UpgradeDelay;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node whose only shard is replicated by a {@link ConsensusEngine}. This class owns all components of the node, and
 * starts and stops the components in order (see {@link Lifecycle}). Thread-safe.
 *
 * <p>The thread of the Raft protocol runs consensus and writes the log. One event loop applies the committed entries
 * and routes requests. A third thread, the control thread of {@link NodeThreads}, runs the periodic tasks.
 *
 * @param <E> the type of the engine
 */
public abstract class SingleShardNode<E extends ConsensusEngine> extends AbstractNode {

    private static final Logger LOG = LoggerFactory.getLogger(SingleShardNode.class);
    private static final long POLL_MILLIS = 100;
    private static final long STATUS_MILLIS = 1000;

    private final E engine;
    private final EventLoop loop;
    private final Router router;
    private final EngineRoster roster;
    private final GroupRoute route;

    /** The node's log, Raft protocol and replica, or null if the node is storage-less. */
    private final @Nullable GroupStorage storage;

    private final ConsensusEngine.Problems diagnosis;
    private final NodeServices services;
    private final GroupLoads loads;
    private final GroupView view;

    /**
     * Creates the components and recovers the state, without starting the network or any periodic task.
     *
     * @param rpc the network of the engine, which must not be connected yet
     * @param engineFactory creates the engine, and opens the data directory unless the node is storage-less
     * @param undo receives the actions that release the components if the node cannot be created
     */
    @SuppressWarnings("this-escape") // The components use the methods of a subclass only after the start.
    protected SingleShardNode(
            NodeConfig config, BatchingRpc rpc, Function<EngineHost, E> engineFactory, Consumer<AutoCloseable> undo) {
        super(config, LOG);
        String self = config.name();

        undo.accept(threads);

        this.loop = new EventLoop(
                "elastickv-" + self + "-loop-0", null, clock, new LoopSurroundings(rpc, callbacks.completing()));
        this.router = newRouter(rpc);
        undo.accept(() -> router.shutDown("the node did not start"));
        // A node that cannot store data in this JVM must fail before the engine creates a directory.
        MemoryGuard memory = config.storageless() ? null : GroupStorage.checkedMemory(config);
        this.engine = engineFactory.apply(new HostOfEngine());
        router.upgradeDelay().listen();
        this.roster = engine.roster();
        this.diagnosis = engine.problems();
        this.route = new GroupRoute(self, router, roster, events, this::groupChanged, this::failSoon);
        if (memory == null) {
            this.storage = null;
        } else {
            ConsensusEngine.LocalLog local = Objects.requireNonNull(engine.localLog());
            undo.accept(local.directory());
            NodeStores stores = NodeStores.open(config, local.directory().path(), router::isActive);
            undo.accept(stores);
            ReplicaContext replica = new ReplicaContext(
                    config, stores, engine.name(), local, loop, rpc, threads, route, router::isActive);
            this.storage = new GroupStorage(local, memory, replica);
            undo.accept(storage.shard);
            new LeaderRequests(self, storage.raft, roster, router.fullNodes()).register(rpc);
        }

        Map<Integer, LocalShard> shards = storage == null ? Map.of() : Map.of(GroupRoute.GROUP, storage.shard);
        ServiceContext context = new ServiceContext(
                config, rpc, router, shards, threads, callbacks, clock, engine.version(), this::clusterIdText);
        this.services = new NodeServices(context, this::cluster);
        ControlClient control = new ControlClient(config.environment(), rpc);
        this.loads = new GroupLoads(storage, rpc, roster, control, steady);
        GroupAdmin admin = new GroupAdmin(services, control, engine, router.upgradeDelay());
        this.view = new GroupView(context, services, control, events, admin, engine, loads, lifecycle::failure);
    }

    @Override
    protected final void begin() {
        loop.start();
        if (storage == null) {
            engine.connect(null);
        } else {
            storage.connect(engine, this::failSoon);
            // Periodic tasks run in this order, so the memory check knows how much watch history can be dropped.
            services.limitHistories(storage.memory);
            storage.begin(services.backups()::isReserved, router, roster);
        }
        services.begin(lifecycle::isOpen);
        view.watchHealth();
        threads.everyEvenIfBlocked(STATUS_MILLIS, false, roster::broadcast);
        threads.everyEvenIfBlocked(POLL_MILLIS, false, this::poll);
        threads.every(STATUS_MILLIS, loads::measure);
        threads.startPeriodicTasks();
        loop.execute(this::updateRoute);
    }

    private void poll() {
        loop.executeUnlessEnded(this::updateRoute);
        ShardRoute known = router.route(GroupRoute.GROUP);
        if (known != null) {
            known.trouble(diagnosis.missingLeader());
        }
        router.expireWaiting(config.environment().nanoTime(), diagnosis::startup);
    }

    /** Returns the ID that the protocol gave the cluster, or 0 if this node has not entered a cluster yet. */
    private long clusterId() {
        return engine.status().members().clusterId();
    }

    /** Expands the cluster ID to the 32 hexadecimal digits that the API requires. */
    private String clusterIdText() {
        long id = clusterId();
        return id == 0 ? "" : HexFormat.of().toHexDigits(id) + HexFormat.of().toHexDigits(Long.reverse(id));
    }

    /**
     * Handles a change of the leader or the members. Storage-less nodes learn of such a change from the status that
     * this node sends them.
     */
    private void groupChanged() {
        updateRoute();
        threads.control(roster::broadcast);
    }

    /** Starts to serve requests as soon as the node knows its cluster. Runs on the event loop. */
    private void updateRoute() {
        if (lifecycle.isStarting() && clusterId() != 0) {
            open();
        }
        route.update(engine.status());
    }

    private void open() {
        engine.entered(clusterId());
        route.open(loop, storage == null ? null : storage.shard);
        lifecycle.open();
        LOG.info(
                "node {} serves at {} through {}: cluster {}, members {}, {}",
                name(),
                roster.address(name()),
                engine.name(),
                clusterIdText(),
                engine.status().members().names(),
                storage == null
                        ? "no data here"
                        : "data in " + storage.directory.path() + ", "
                                + config.storage().choice().after(storage.memory.describe()));
        lifecycle.settle();
        threads.control(roster::broadcast);
    }

    private void failSoon(String reason) {
        threads.control(() -> failNode(reason));
    }

    @Override
    protected final void stopReplicas() {
        withStorage(local -> local.shard.stop());
    }

    @Override
    protected final void disconnectAfterFailure() {
        // Disconnect, so that the other nodes treat this node as down and elect another leader at once.
        NodeDisk.closeQuietly(engine::disconnect);
    }

    // ---- public API

    @Override
    protected NodeServices services() {
        return services;
    }

    @Override
    protected final Router router() {
        return router;
    }

    @Override
    public ClusterView cluster() {
        return view;
    }

    @Override
    public ClusterAdmin admin() {
        return view.admin();
    }

    @Override
    public NodeMetrics metrics() {
        return storage == null ? NodeMetrics.NONE : storage.metrics();
    }

    @Override
    public void awaitReady(Duration timeout) {
        lifecycle.awaitReady(timeout, diagnosis::startup, this::readinessProblem);
    }

    private @Nullable String readinessProblem() {
        Optional<String> disk = router.gate().diskProblem();
        if (disk.isPresent()) {
            return disk.get();
        }
        ShardRoute known = router.route(GroupRoute.GROUP);
        if (known == null || known.leader() == null) {
            String reason = diagnosis.missingLeader();
            return "no leader is known" + (reason == null ? "" : "; " + reason);
        }
        return null;
    }

    /** Returns the engine. */
    protected final E engine() {
        return engine;
    }

    /** Returns the replica of a node that stores data. */
    public HostedShard shard() {
        return Objects.requireNonNull(storage).shard;
    }

    private void withStorage(Consumer<GroupStorage> action) {
        if (storage != null) {
            action.accept(storage);
        }
    }

    // ---- shutdown

    @Override
    public void close() {
        closeUninterruptibly(this::end);
    }

    @Override
    protected final List<AutoCloseable> closingSteps(boolean serving) {
        return List.of(
                () -> withStorage(local -> local.directory.waitForDescriptors(false)),
                () -> services.close(serving),
                services.backups(),
                () -> leave(serving),
                () -> router.shutDown("the node is closed"),
                this::stopReplicas,
                // Disconnecting also stops the Raft protocol. From then on, the protocol must not write to the
                // log or the state, which the later steps close.
                engine::disconnect,
                threads,
                loop,
                services.backups()::awaitEnd,
                () -> withStorage(GroupStorage::close));
    }

    /** Ends this node's client sessions, and gives up the leadership. Both steps need a leader. */
    private void leave(boolean serving) {
        if (serving && engine.status().leader() != null) {
            leaveSessions();
            withStorage(local -> local.handOver(roster));
        }
    }

    private final class HostOfEngine implements EngineHost {

        @Override
        public long ownClockMillis() {
            return clock.ownMillis();
        }

        @Override
        public boolean isFull() {
            return router.fullNodes().contains(name());
        }

        @Override
        public void peerReported(
                String node, boolean member, long clockMillis, boolean full, Map<String, String> attributes) {
            router.fullNodes().set(node, full);
            router.writeLimits().learn(node, attributes);
            if (member) {
                clock.recordTime(node, clockMillis);
            } else {
                clock.lost(node);
            }
        }

        @Override
        public void peerLost(String node) {
            clock.lost(node);
            router.fullNodes().set(node, false);
            router.writeLimits().learn(node, Map.of());
        }

        @Override
        public void fire(ClusterEvent event) {
            events.fire(event);
        }

        @Override
        public void leaderChanged(long term, @Nullable String leader) {
            route.leaderChanged(GroupRoute.GROUP, term, leader);
        }

        @Override
        public void membersChanged(Configuration committed) {
            route.configurationChanged(GroupRoute.GROUP, committed);
        }

        @Override
        public void activated(int version) {
            router.activated(version);
        }

        @Override
        public UpgradeDelay upgradeDelay() {
            return router.upgradeDelay();
        }

        @Override
        public void onLoop(Runnable task) {
            loop.executeUnlessEnded(task);
        }

        @Override
        public NodeThreads threads() {
            return threads;
        }

        @Override
        public void fail(String reason) {
            failSoon(reason);
        }
    }
}
