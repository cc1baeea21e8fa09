package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.ClusterEvent;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.memory.StorageChoice;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.node.NodeServices;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotMemory;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotRooms;
import io.elastickv.embedded.internal.replicas.control.ShardWarmUp;
import io.elastickv.embedded.internal.replicas.control.SlotMoves;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.replicas.directory.HeldReplicas;
import io.elastickv.embedded.internal.replicas.replica.NodeParts;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.SimulatedRouters;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SplitHost;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.simulation.process.SimulatedProcess;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The environment in which a {@link SimProcess} runs the production {@link EmbeddedNode}. The environment lowers the
 * node's limits so that a run reaches them, and connects the node to the simulation's faults and checks.
 */
final class RealNode extends SimulatedProcess {
    /** The pools in which a disk error must not stop the node. */
    private static final Set<String> BACKGROUND = Set.of("background", "serving", "reader", "upkeep");

    private static final Set<Integer> CLIENT_METHODS =
            Set.of(RpcMethods.WRITE, RpcMethods.READ, RpcMethods.CALL_FUNCTION, RpcMethods.SUBSCRIPTIONS);

    final SimProcess process;
    final DriverProbe driver;
    /** Null until the node has started. */
    EmbeddedNode node;

    EventLoop loop;

    private final Simulation simulation;
    private final Scenario scenario;
    private final Map<ShardHost, Replica> observers = new IdentityHashMap<>();
    private @Nullable Replica assembling;
    private boolean inBackground;
    private boolean closing;
    private boolean startSleeps;

    RealNode(SimProcess process, SplittableRandom random) {
        super(process.simulation.channels, process.node.name, process.node.memoryFiles(), 0, random);
        this.process = process;
        this.simulation = process.simulation;
        this.scenario = simulation.scenario;
        this.driver = new DriverProbe(this);
        // The locks of cluster version 2 need accurate clocks.
        if (scenario.leases && (simulation.services == null || simulation.services.plan.upgradeNanos == 0)) {
            driftRandomly();
        }
    }

    /** Starts the node within the current event. */
    void startNode() {
        NodeConfig config = config();
        // Only the first node of a JVM would warm up, so a seed's events would depend on the earlier seeds.
        ShardWarmUp.runOnce(config, skipped -> {}, () -> {});
        node = EmbeddedNode.start(config);
        node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeFailed failed) {
                process.failed(failed.reason());
            }
        });
        followReplicas();
    }

    private NodeConfig config() {
        Node machine = process.node;
        Callable<List<PeerAddress>> discovery = scenario.isDisposable() ? () -> addresses(simulation.present) : null;
        NodeConfig.Contacts contacts = machine.isFounder()
                ? new NodeConfig.Contacts(
                        addresses(simulation.nodes.subList(0, scenario.founders)), List.of(), discovery, null)
                : new NodeConfig.Contacts(
                        List.of(),
                        addresses(simulation.present.stream()
                                .filter(other -> other != machine)
                                .toList()),
                        discovery,
                        null);
        // Without a meeting place, a hand-over that times out could cost a group its majority.
        Duration never = Duration.ofDays(1);
        return new NodeConfig(
                machine.name,
                Map.of(),
                Map.of(),
                map -> Optional.empty(),
                new NodeConfig.Network(machine.address(), machine.address(), contacts, null, 0, LinkFilter.OPEN),
                new NodeConfig.Storage(
                        temporaryDirectory().resolve("/" + machine.name),
                        scenario.syncMode(),
                        StorageKind.HEAP,
                        StorageChoice.CONFIGURED,
                        false,
                        null,
                        false,
                        scenario.segmentBytes,
                        scenario.checkpointsOf(machine.number),
                        1 << 20,
                        Duration.ofHours(1)),
                new NodeConfig.Consensus(
                        Duration.ofNanos(scenario.electionNanos), scenario.leases, 1, ClusterVersion.CURRENT),
                new NodeConfig.Calls(
                        simulation.services == null ? Duration.ofSeconds(10) : simulation.services.plan.timeout,
                        1_000,
                        16 << 20,
                        null),
                new NodeConfig.Placement(
                        "",
                        "",
                        scenario.groups,
                        scenario.replicas,
                        scenario.isDisposable()
                                ? scenario.disposableGraceMillis
                                : scenario.driverSettings.planning().graceMillis(),
                        false,
                        new NodeConfig.Driving(true, scenario.driverSettings, UnaryOperator.identity()),
                        null),
                new NodeConfig.Deployment(
                        scenario.isDisposable(), null, never, 1, null, WaitMode.NEVER, false, never, false, null),
                this,
                this::wallMillis);
    }

    private static List<PeerAddress> addresses(List<Node> nodes) {
        return nodes.stream().map(Node::address).toList();
    }

    /**
     * Closes the node, which first hands its replicas over, and then runs {@code closed}. Only the first call counts.
     */
    void closeNode(Runnable closed) {
        if (!closing) {
            closing = true;
            soon(() -> {
                node.close();
                if (!isDead()) {
                    closed.run();
                }
            });
        }
    }

    boolean isClosing() {
        return closing;
    }

    /** Kills the process, which releases the data directory. */
    void end() {
        kill(random().nextBoolean());
        if (node != null) {
            NodeInspection.unlock(node);
        }
    }

    CatalogState catalog() {
        return NodeInspection.catalog(node);
    }

    /** Returns the owner of a slot according to the node, or null if the node has not entered its cluster. */
    @Nullable
    Claim claim(int slot) {
        RouteTable table = NodeInspection.router(node).table();
        return table == null ? null : table.runOf(slot).claim();
    }

    /** Returns the members that the data directory lists, by group. */
    Map<Integer, String> held() {
        Map<Integer, String> held = new TreeMap<>();
        Path file = process.node.directory().resolve(HeldReplicas.FILE);
        try {
            if (process.node.disk.exists(file)) {
                HeldReplicas.ofLines(CheckedText.read(
                                process.node.disk,
                                file,
                                HeldReplicas.KIND,
                                HeldReplicas.OLDEST_VERSION,
                                HeldReplicas.NEWEST_VERSION,
                                ""))
                        .held()
                        .forEach((group, key) -> held.put(group, MemberId.of(hostName(), key.text())));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return held;
    }

    // ---- the node's parts

    @Override
    public <T> T adapt(Class<T> type, T part) {
        return type.cast(replacement(part));
    }

    private Object replacement(Object part) {
        if (part instanceof NodeFiles) {
            return new ProcessFiles(this, process.node.disk);
        } else if (part instanceof SlotMoves.Sizes) {
            int bytes = scenario.pieceBytes;
            return new SlotMoves.Sizes(bytes, bytes * 2L, bytes * 64L, 8 << 20, scenario.entryBytes);
        } else if (part instanceof SnapshotMemory) {
            return SnapshotRooms.everyOtherTimeFull();
        } else if (part instanceof SessionLimits) {
            return scenario.laterLimits;
        } else if (part instanceof RaftConfig config) {
            return scenario.raftConfig(config.self());
        } else if (part instanceof ShardStateMachine empty) {
            try (empty) {
                return process.newMachine(
                        empty.shardId(),
                        empty.ownership().epoch(),
                        empty.ownership().slots());
            }
        } else if (part instanceof NodeParts.Ports ports) {
            assembling = new Replica(process, ports);
            return assembling.ports();
        } else if (part instanceof ShardHost host) {
            assembling.attach(host.member(), host.group(), host.endpoint());
            observers.put(host, assembling);
            return host;
        } else if (part instanceof NodeLeases leases) {
            return simulation.mutation.leases(leases);
        } else if (part instanceof SplitHost splits) {
            return simulation.mutation.splitHost(this, observed(splits));
        } else if (part instanceof NodeServices.ApplicationThreads threads && simulation.services != null) {
            return applicationThreads(threads, simulation.services.plan);
        }
        return driver.adapt(part);
    }

    private NodeServices.ApplicationThreads applicationThreads(NodeServices.ApplicationThreads real, ServicePlan plan) {
        Executor bodies = plan.blockingBodies ? ProcessScheduler.blocking(real.bodies()) : real.bodies();
        return new NodeServices.ApplicationThreads(
                plan.slowBodies ? process.scheduler.slow(bodies) : bodies,
                ProcessScheduler.blocking(real.transactions()),
                process.scheduler.busy(ProcessScheduler.blocking(real.handlers())),
                ProcessScheduler.blocking(real.subscribers()));
    }

    private SplitHost observed(SplitHost real) {
        return new SplitHost() {
            @Override
            public void split(ShardStateMachine parent, OwnershipCommand.SplitShard split, ShardStateMachine child) {
                simulation.noteSplit(split.newShard());
                noteOwnershipChange(child);
                real.split(parent, split, child);
            }

            @Override
            public void ownerChanged(ShardStateMachine shard) {
                noteOwnershipChange(shard);
                real.ownerChanged(shard);
            }
        };
    }

    private void noteOwnershipChange(ShardStateMachine shard) {
        if (simulation.services != null) {
            simulation.services.ownershipChanged(shard);
        }
    }

    // ---- the environment

    @Override
    protected void afterTask() {
        if (node != null && !isDead()) {
            followReplicas();
            simulation.catalogIs(catalog());
            process.checkDisk(inBackground);
        }
        inBackground = false;
    }

    private void followReplicas() {
        Map<Integer, ShardHost> hosts = node.hosts();
        hosts.forEach((group, host) -> process.replicas.put(group, observers.get(host)));
        if (process.replicas.size() > hosts.size()) {
            process.replicas.keySet().retainAll(hosts.keySet());
        }
    }

    @Override
    protected Executor starterOf(String pool) {
        String role = pool.substring(pool.lastIndexOf('-') + 1);
        boolean background = BACKGROUND.contains(role);
        if (!background && !role.equals("split") && !role.equals("control")) {
            return super.starterOf(pool);
        }
        return task -> after(process.threadDelayNanos(), () -> {
            inBackground = background;
            task.run();
        });
    }

    @Override
    protected void sendRequest(
            int method, byte[] payload, long timeoutNanos, RpcCallback callback, Consumer<RpcCallback> network) {
        if (simulation.services != null && CLIENT_METHODS.contains(method)) {
            RpcCallback receiver = method == RpcMethods.READ && simulation.mutation != Mutation.NONE
                    ? mutated(payload, callback)
                    : callback;
            simulation.services.requestFaults.send(process.scheduler, method, payload, timeoutNanos, receiver, network);
        } else {
            network.accept(callback);
        }
    }

    /** Lets a planted bug change the result of a forwarded query. */
    private RpcCallback mutated(byte[] request, RpcCallback callback) {
        return new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                callback.success(SimulatedRouters.changeResult(request, answer, simulation.mutation::answer));
            }

            @Override
            public void failure(RpcFailure failure) {
                callback.failure(failure);
            }
        };
    }

    @Override
    public ScheduledExecutorService newTimer(String name) {
        ScheduledExecutorService timer = super.newTimer(name);
        if (name.endsWith("-placement")) {
            driver.thread = timer;
        }
        return timer;
    }

    @Override
    public void startThread(String name, Runnable task) {
        if (node == null) {
            task.run(); // The start must not block while the replicas are recovered.
        } else {
            super.startThread(name, task);
        }
    }

    @Override
    public <T> T get(CompletableFuture<T> future, long nanos)
            throws InterruptedException, ExecutionException, TimeoutException {
        // A failed start must not wait for its threads either.
        return super.get(future, node == null ? 0 : nanos);
    }

    /**
     * The start must not block, so its wait for the leases of the previous run delays all tasks of the node instead.
     */
    @Override
    public void sleep(long millis) throws InterruptedException {
        if (node != null) {
            super.sleep(millis);
            return;
        }
        startSleeps = true;
        setPaused(true);
        simulation.time.after(trueNanos(millis * VirtualTime.MILLI), () -> {
            startSleeps = false;
            process.pauseChanges++;
            setPaused(process.paused);
        });
    }

    @Override
    public void setPaused(boolean pauses) {
        super.setPaused(pauses || startSleeps);
    }

    /** Checks the caller's thread, because {@code Store.await} creates a queue for each blocking call. */
    @Override
    public BlockingQueue<Runnable> newQueue() {
        // A failed start and a killed process close their services on any thread.
        boolean runsServices = simulation.services != null && node != null && !isDead();
        if (loop.inLoop() || (runsServices && !ProcessScheduler.mayBlock())) {
            simulation.oracle.failed(
                    "a callback or an event loop blocked", new IllegalStateException("this thread must not block"));
        }
        return super.newQueue();
    }

    @Override
    public NodeLog openLog(NodeLogOptions options) {
        process.log = process.node.openLog(options);
        return process.log;
    }

    @Override
    public void start(EventLoop created) {
        loop = created;
    }

    @Override
    public long wallMillis() {
        return process.node.wallMillis();
    }
}
