package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.api.CallMetrics;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterView;
import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.node.AbstractNode;
import io.elastickv.embedded.internal.node.Lifecycle;
import io.elastickv.embedded.internal.node.NodeServices;
import io.elastickv.embedded.internal.node.ServiceContext;
import io.elastickv.embedded.internal.node.base.Callbacks;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.InterruptFlag;
import io.elastickv.embedded.internal.node.base.JumpFilteringClock;
import io.elastickv.embedded.internal.node.base.MajorityClock;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.SteadyClock;
import io.elastickv.embedded.internal.node.control.ControlClient;
import io.elastickv.embedded.internal.node.directory.NodeDisk;
import io.elastickv.embedded.internal.node.replica.LocalShard;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.jgroupsraft.internal.channel.ChannelRpc;
import io.elastickv.jgroupsraft.internal.channel.RaftChannel;
import io.elastickv.jgroupsraft.internal.log.EngineDirectory;
import io.elastickv.jgroupsraft.internal.protocol.RaftStatus;
import io.elastickv.jgroupsraft.internal.protocol.SafeRaft;
import io.elastickv.jgroupsraft.internal.replica.JGroupsShard;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node that replicates through jgroups-raft. This class owns all components of the node, and starts and stops the
 * components in order (see {@link Lifecycle}). Thread-safe.
 *
 * <p>The thread of the Raft protocol runs consensus and writes the log. One event loop applies the committed entries
 * and routes requests. A third thread, the control thread of {@link NodeThreads}, runs the periodic tasks.
 */
public final class JGroupsRaftNode extends AbstractNode {

    private static final Logger LOG = LoggerFactory.getLogger(JGroupsRaftNode.class);
    private static final long POLL_MILLIS = 100;
    private static final long STATUS_MILLIS = 1000;
    private static final long LEAVE_SESSIONS_NANOS = 250_000_000L;

    private final NodeConfig config;
    private final Lifecycle lifecycle;
    private final RaftChannel channel;
    private final NodeThreads threads;
    private final EventDispatcher events;
    private final MajorityClock clock;
    private final EventLoop loop;
    private final Router router;
    private final Roster roster;
    private final GroupRoute route;

    /**
     * The node's log, Raft protocol and replica. The field is null on a storage-less node, which tracks the leader and
     * the members through {@link #remote} instead.
     */
    private final @Nullable GroupStorage storage;

    private final RemoteGroup remote;
    private final Diagnosis diagnosis;
    private final GroupVersion versions;
    private final NodeServices services;
    private final GroupLoads loads;
    private final GroupView view;

    /**
     * Creates the components and recovers the state, without starting the network or any periodic task.
     *
     * @param undo receives the actions that release the components if the node cannot be created
     */
    private JGroupsRaftNode(NodeConfig config, EngineSettings settings, Consumer<AutoCloseable> undo) {
        String self = config.name();
        this.config = config;
        this.lifecycle = new Lifecycle(self);
        this.channel = new RaftChannel(config, settings.source(), settings.clusterName());
        undo.accept(channel);
        this.threads = new NodeThreads(self, () -> false);
        undo.accept(threads);
        Callbacks callbacks = new Callbacks(config, threads);
        this.events = new EventDispatcher(callbacks.executor());
        SteadyClock steady = new SteadyClock(config.wallMillis(), System::nanoTime);
        this.clock = new MajorityClock(new JumpFilteringClock(config.wallMillis(), steady), steady);
        ChannelRpc rpc = channel.rpc();
        this.loop = new EventLoop(
                "elastickv-" + self + "-loop-0", null, clock, new LoopSurroundings(rpc, callbacks.completing()));
        this.router = new Router(
                self, rpc, config.calls().maxOperations(), config.calls().maxOperationBytes());
        undo.accept(() -> router.shutDown("the node did not start"));
        this.roster =
                new Roster(config, settings.members(), channel, this::raftStatus, clock, events, router.fullNodes());
        this.route = new GroupRoute(self, router, roster, events, this::groupChanged, this::failSoon);
        this.remote = new RemoteGroup(roster, route);
        this.storage = config.storageless() ? null : new GroupStorage(config, loop, rpc, threads, route);
        if (storage != null) {
            undo.accept(storage);
            new LeaderRequests(self, storage.raft, roster, router.fullNodes()).register(rpc);
        }
        this.diagnosis =
                new Diagnosis(self, settings, roster, channel, this::raftStatus, storage == null ? null : storage.raft);

        this.versions = new GroupVersion(
                self, roster, this::raftStatus, router, storage == null ? null : storage.directory, this::failSoon);
        channel.follow(versions);
        Map<Integer, LocalShard> shards = storage == null ? Map.of() : Map.of(GroupRoute.GROUP, storage.shard);
        ServiceContext context = new ServiceContext(
                config, rpc, router, shards, threads, callbacks, versions.version, this::clusterIdText);
        this.services = new NodeServices(context);
        ControlClient control = new ControlClient(rpc);
        this.loads = new GroupLoads(storage == null ? null : storage.loadReporter(), rpc, roster, control, steady);
        GroupAdmin admin = new GroupAdmin(self, router, services, control, roster, versions.version);
        this.view = new GroupView(context, control, events, admin, roster, diagnosis, loads, lifecycle::failure);
    }

    /**
     * Starts a node. Returns as soon as its channel is connected; the cluster may form later.
     *
     * @throws IllegalArgumentException if this engine cannot honor a setting
     * @throws IllegalStateException if the directory or the port cannot be used, or the data cannot be read
     */
    public static JGroupsRaftNode start(NodeConfig config, EngineSettings settings) {
        SupportedSettings.check(config, settings);
        try (InterruptFlag ignored = InterruptFlag.aside()) {
            JGroupsRaftNode node = create(config, settings);
            try {
                node.begin(settings);
                return node;
            } catch (RuntimeException | Error e) {
                node.close();
                throw e;
            }
        } catch (IllegalStateException e) {
            throw InterruptFlag.explainStartFailure(config.name(), e);
        }
    }

    private static JGroupsRaftNode create(NodeConfig config, EngineSettings settings) {
        Deque<AutoCloseable> created = new ArrayDeque<>();
        try {
            return new JGroupsRaftNode(config, settings, created::push);
        } catch (RuntimeException | Error e) {
            created.forEach(NodeDisk::closeQuietly);
            throw e;
        }
    }

    private void begin(EngineSettings settings) {
        loop.start();
        channel.onMembers(nodes -> {
            roster.viewChanged(nodes);
            threads.control(roster::broadcast);
        });
        if (storage == null) {
            roster.onChange(() -> loop.executeUnlessEnded(remote::update));
            RemoteGroup.registerHeaders();
            channel.connect();
        } else {
            FoundingRule founding = new FoundingRule(config, settings, roster, channel, versions);
            storage.connect(channel, settings.members(), founding, this::failSoon);
            storage.begin(services.backups()::isReserved, router.fullNodes(), roster::broadcast);
            services.limitHistories(storage.memory, clock);
        }
        services.begin(clock, lifecycle::isOpen);
        threads.everyEvenIfBlocked(STATUS_MILLIS, false, roster::broadcast);
        threads.everyEvenIfBlocked(POLL_MILLIS, false, this::poll);
        threads.every(POLL_MILLIS, versions::poll);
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
        router.expireWaiting(System.nanoTime(), diagnosis::startup);
    }

    private RaftStatus raftStatus() {
        return storage == null ? remote.status() : storage.raft.status();
    }

    /** Returns the ID that the protocol gave the cluster, or 0 if this node has not entered a cluster yet. */
    private long clusterId() {
        return raftStatus().members().clusterId();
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
        route.update(raftStatus());
    }

    private void open() {
        channel.clusterId(clusterId());
        route.open(loop, storage == null ? null : storage.shard);
        lifecycle.open();
        LOG.info(
                "node {} serves at {} through jgroups-raft: cluster {}, members {}, {}",
                name(),
                roster.address(name()),
                clusterIdText(),
                raftStatus().members().names(),
                storage == null
                        ? "no data here"
                        : "data in " + storage.directory.path() + ", " + storage.memory.describe());
        lifecycle.settle();
        threads.control(roster::broadcast);
    }

    private void failSoon(String reason) {
        threads.control(() -> fail(reason));
    }

    /** Stops serving. Every later request fails with {@code reason}. Runs on the control thread. */
    private void fail(String reason) {
        if (!lifecycle.fail(reason)) {
            return;
        }
        LOG.error("node {} has stopped serving: {}", name(), reason);
        router.shutDown("this node has stopped serving: " + reason);
        withStorage(local -> local.shard.stop());
        events.fire(new ClusterEvent.NodeFailed(reason));
        lifecycle.settle();
        // Leave the JGroups view, so that the other nodes treat this node as down and elect another leader at once.
        NodeDisk.closeQuietly(channel);
    }

    // ---- public API

    @Override
    public String name() {
        return config.name();
    }

    @Override
    protected NodeServices services() {
        return services;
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
    public CallMetrics callMetrics() {
        return router.metrics();
    }

    @Override
    public void awaitReady(Duration timeout) {
        lifecycle.awaitReady(timeout, diagnosis::startup, this::readinessProblem);
    }

    private @Nullable String readinessProblem() {
        ShardRoute known = router.route(GroupRoute.GROUP);
        if (known == null || known.leader() == null) {
            String reason = diagnosis.missingLeader();
            return "no leader is known" + (reason == null ? "" : "; " + reason);
        }
        return null;
    }

    /** Returns the running {@code RAFT} protocol of a node that stores data. */
    public SafeRaft raft() {
        return Objects.requireNonNull(storage).raft;
    }

    /** Returns the replica of a node that stores data. */
    public JGroupsShard shard() {
        return Objects.requireNonNull(storage).shard;
    }

    /** Returns the data directory of a node that stores data. */
    public EngineDirectory directory() {
        return Objects.requireNonNull(storage).directory;
    }

    private void withStorage(Consumer<GroupStorage> action) {
        if (storage != null) {
            action.accept(storage);
        }
    }

    // ---- shutdown

    @Override
    public void close() {
        Lifecycle.State before = lifecycle.close();
        if (before == Lifecycle.State.CLOSED) {
            return;
        }
        boolean serving = before == Lifecycle.State.OPEN;
        List<AutoCloseable> steps = List.of(
                () -> withStorage(local -> local.directory.waitForDescriptors(false)),
                () -> services.close(serving),
                services.backups(),
                () -> leave(serving),
                () -> router.shutDown("the node is closed"),
                () -> withStorage(local -> local.shard.stop()),
                // Closing the channel also stops the Raft protocol. From then on, the protocol must not write to the
                // log or the state, which the later steps close.
                channel,
                threads,
                loop,
                services.backups()::awaitEnd,
                () -> withStorage(GroupStorage::close));
        // A step that fails must not keep the later steps from releasing the port and the directory.
        for (AutoCloseable step : steps) {
            try (InterruptFlag ignored = InterruptFlag.aside()) {
                NodeDisk.closeQuietly(step);
            }
        }
        LOG.info("node {} is closed", name());
        lifecycle.settle();
    }

    /** Ends this node's client sessions, and gives up the leadership. Both steps need a leader. */
    private void leave(boolean serving) {
        if (serving && raftStatus().leader() != null) {
            router.leaveSessions(LEAVE_SESSIONS_NANOS);
            withStorage(local -> local.handOver(roster));
        }
    }
}
