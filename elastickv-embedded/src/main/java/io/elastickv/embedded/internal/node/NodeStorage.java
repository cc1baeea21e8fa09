package io.elastickv.embedded.internal.node;

import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.shipping.LogSource;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.control.MemoryReservations;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.replicas.directory.DiskWatch;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.directory.NodeDisk;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import io.elastickv.embedded.internal.replicas.replica.LeaderTracker;
import io.elastickv.embedded.internal.replicas.replica.LeaseExchange;
import io.elastickv.embedded.internal.replicas.replica.LocalReplicas;
import io.elastickv.embedded.internal.replicas.replica.NodeCheckpoints;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.NodeParts;
import io.elastickv.embedded.internal.replicas.replica.RunningReplicas;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.replicas.replica.SplitOffs;
import io.elastickv.embedded.internal.replicas.replica.StorageUpkeep;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.leader.ServiceGate;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.diagnostics.RaftDiagnostics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The components that only a node with storage has: the data directory, the log, the replicas and the checkpoints.
 * Thread-safe.
 */
public final class NodeStorage implements AutoCloseable {

    private static final long MEMORY_MILLIS = 100;
    private static final long REPAIR_MILLIS = 200;
    private static final long LOCK_RENEWAL_MILLIS = 500;

    private final String self;
    private final Environment environment;
    private final NodeDirectory directory;
    private final NodeLog log;
    private final Map<Integer, ShardHost> hosts;
    private final NodeThreads threads;
    private final SplitOffs splitOffs;
    private final MemoryGuard memory;
    private final NodeStores stores;
    private final MemoryReservations reservations;
    private final NodeCheckpoints checkpoints;
    private final LocalReplicas replicas;
    private final LogSource logSource;
    private final ServiceGate gate;
    private final List<EventLoop> loops;

    /** Null if the network has no JGroups channel to describe. */
    private final @Nullable RaftDiagnostics diagnostics;

    /**
     * Creates the components without opening any replica.
     *
     * @param loopOf returns the event loop that runs a group
     * @param leaders receives the state changes of the replicas' groups
     */
    NodeStorage(
            NodeContext context,
            NodeLog log,
            IntFunction<EventLoop> loopOf,
            ShardMembers members,
            LeaderTracker leaders,
            LeaseExchange leases) {
        this.environment = context.config().environment();
        NodeConfig config = context.config();
        NodeChannel channel = context.channel();
        Router router = context.router();
        this.self = config.name();
        this.directory = Objects.requireNonNull(context.directory());
        this.log = log;
        this.hosts = context.hosts();
        this.threads = context.threads();
        this.gate = router.gate();
        this.loops = IntStream.range(0, config.consensus().eventLoops())
                .mapToObj(loopOf)
                .toList();
        this.stores = NodeStores.open(config, directory.path(), router::isActive);
        this.diagnostics = channel instanceof ClusterChannel real ? new RaftDiagnostics(self, real) : null;
        this.memory = NodeStores.guard(config);
        this.splitOffs = new SplitOffs(router::learn);
        this.checkpoints = new NodeCheckpoints(config, log, channel, threads, hosts, context.peers(), router::isActive);
        this.reservations = new MemoryReservations(self, hosts, memory::room, channel.rpc(), environment::nanoTime);
        reservations.register(channel.rpc(), threads::control, memory::whenRoomIsKnown);
        this.logSource = new LogSource(context);

        this.replicas = new LocalReplicas(
                new RunningReplicas(
                        self,
                        hosts,
                        members,
                        router,
                        leaders::replicaGone,
                        this::show,
                        context.peers()::others,
                        environment::nanoTime),
                directory,
                new NodeParts(
                        config,
                        stores,
                        directory,
                        log,
                        channel,
                        loopOf,
                        leaders,
                        threads,
                        checkpoints,
                        router.gate(),
                        logSource,
                        leases),
                splitOffs,
                new LocalReplicas.Workers(threads.readers(), threads.background(), threads.splits()),
                environment::nanoTime);
    }

    private AutoCloseable show(ShardHost host) {
        int group = host.groupId();
        return diagnostics == null
                ? () -> {}
                : diagnostics.show(group == Catalog.GROUP ? "catalog" : "shard-" + group, host::raftStatus);
    }

    void answerProbe(int port) {
        Objects.requireNonNull(diagnostics).answerProbe(port);
    }

    MemoryGuard memory() {
        return memory;
    }

    MemoryReservations reservations() {
        return reservations;
    }

    NodeDirectory directory() {
        return directory;
    }

    public NodeLog log() {
        return log;
    }

    SplitOffs splitOffs() {
        return splitOffs;
    }

    NodeCheckpoints checkpoints() {
        return checkpoints;
    }

    LocalReplicas replicas() {
        return replicas;
    }

    LogSource logSource() {
        return logSource;
    }

    /**
     * Recovers the replicas from a data directory that this node has already used in the cluster. The returned replicas
     * are not started yet.
     *
     * <p>To save time, another thread recovers the replicas while the calling thread runs {@code meanwhile}, a task
     * that takes about equally long. If {@code meanwhile} fails, the recovered replicas are closed.
     *
     * @throws IllegalStateException if a replica cannot be recovered from the stored data
     */
    List<ShardHost> recover(ClusterLayout known, Runnable meanwhile) {
        CompletableFuture<List<ShardHost>> recovering = CompletableFuture.supplyAsync(
                () -> replicas.recover(known, true),
                task -> environment.startThread("elastickv-" + self + "-recovery", task));
        try {
            meanwhile.run();
        } catch (RuntimeException | Error e) {
            // Wait until the recovery thread has stopped reading the data directory, because the next attempt to start
            // the node needs exclusive access.
            environment.join(recovering.exceptionally(failure -> List.of())).forEach(ShardHost::close);
            throw e;
        }
        try {
            return environment.join(recovering);
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw cause instanceof IllegalStateException refused
                    ? refused
                    : new IllegalStateException(String.valueOf(cause.getMessage()), cause);
        }
    }

    /**
     * Starts the periodic tasks, which run on the node's control thread.
     *
     * @param excluded selects the groups that must not start a checkpoint, because an export needs their state
     * @param lost receives the reason if this node loses ownership of its data directory
     * @param roomChanged receives the guard when the node becomes full, has room again, or has a new write limit
     */
    void begin(IntPredicate excluded, Consumer<String> lost, Consumer<MemoryGuard> roomChanged) {
        threads.everyEvenIfBlocked(MEMORY_MILLIS, true, () -> {
            if (memory.poll()) {
                roomChanged.accept(memory);
            }
        });
        checkpoints.excludeWhile(excluded);
        checkpoints.fitTo(directory, memory);
        DiskWatch watch = DiskWatch.start(self, directory, threads, () -> loops.forEach(EventLoop::leaveBlockedSync));
        gate.watchDisk(watch::problem);
        threads.everyUnlessIdle(NodeCheckpoints.POLL_MILLIS, checkpoints::poll);
        threads.everyUnlessIdle(NodeCheckpoints.POLL_MILLIS, replicas::checkChildren);
        threads.everyUnlessIdle(
                NodeCheckpoints.POLL_MILLIS,
                new StorageUpkeep(this::states, memory::usedFraction, threads.upkeep(), environment::nanoTime)::poll);
        threads.everyUnlessIdle(REPAIR_MILLIS, replicas::reopenFailed);
        keepLocked(directory, threads, lost);
    }

    /** Renews the lock of a data directory regularly. {@code lost} receives the reason if the node loses the lock. */
    public static void keepLocked(DataDirectory directory, NodeThreads threads, Consumer<String> lost) {
        threads.every(LOCK_RENEWAL_MILLIS, () -> {
            String why = directory.renewLock();
            if (why != null) {
                lost.accept(why);
            }
        });
    }

    private List<ShardStateMachine> states() {
        return hosts.values().stream().map(ShardHost::stateMachine).toList();
    }

    /** Returns the counters of the log, the checkpoints and the snapshot transfers. */
    NodeMetrics metrics() {
        return checkpoints.figures().with(log.stats());
    }

    /**
     * Frees the replicas and releases the directory. Call this method after the event loops and the network have
     * stopped.
     */
    @Override
    public void close() {
        NodeDisk.closeQuietly(diagnostics);
        NodeDisk.closeQuietly(log);
        hosts.values().forEach(ShardHost::close);
        NodeDisk.closeQuietly(splitOffs);
        NodeDisk.closeQuietly(replicas.restored());
        NodeDisk.closeQuietly(stores);
        NodeDisk.closeQuietly(directory);
    }
}
