package io.elastickv.embedded.internal.node;

import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.checkpoint.CheckpointMetrics;
import io.elastickv.embedded.internal.node.control.MemoryReservations;
import io.elastickv.embedded.internal.node.directory.NodeDirectory;
import io.elastickv.embedded.internal.node.directory.NodeDisk;
import io.elastickv.embedded.internal.node.replica.LeaderTracker;
import io.elastickv.embedded.internal.node.replica.LocalReplicas;
import io.elastickv.embedded.internal.node.replica.NodeCheckpoints;
import io.elastickv.embedded.internal.node.replica.NodeContext;
import io.elastickv.embedded.internal.node.replica.NodeParts;
import io.elastickv.embedded.internal.node.replica.RunningReplicas;
import io.elastickv.embedded.internal.node.replica.ShardFactory;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.node.replica.ShardMembers;
import io.elastickv.embedded.internal.node.replica.SplitCleanup;
import io.elastickv.embedded.internal.node.replica.SplitListener;
import io.elastickv.embedded.internal.node.replica.SplitOffs;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogStats;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.RaftDiagnostics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/** The parts that only a node with storage has: directory, log, replicas and checkpoints. Thread-safe. */
public final class NodeStorage implements AutoCloseable {

    private static final long MEMORY_MILLIS = 100;
    private static final long REPAIR_MILLIS = 200;
    private static final long DEFENCE_MILLIS = 500;

    private final String self;
    private final NodeDirectory directory;
    private final NodeLog log;
    private final Map<Integer, ShardHost> hosts;
    private final NodeThreads threads;
    private final SplitOffs splitOffs;
    private final MemoryGuard memory;
    private final MemoryReservations reservations;
    private final NodeCheckpoints checkpoints;
    private final LocalReplicas replicas;
    private final RaftDiagnostics diagnostics;

    /**
     * No replica is open yet.
     *
     * @param loopOf the loop that serves a group
     * @param leaders told what the groups of the replicas say
     */
    NodeStorage(
            NodeContext context,
            NodeLog log,
            IntFunction<EventLoop> loopOf,
            ShardMembers members,
            LeaderTracker leaders) {
        NodeConfig config = context.config();
        ClusterChannel channel = context.channel();
        Router router = context.router();
        this.self = config.name();
        this.directory = Objects.requireNonNull(context.directory());
        this.log = log;
        this.hosts = context.hosts();
        this.threads = context.threads();
        this.diagnostics = new RaftDiagnostics(self, channel);
        this.memory = MemoryGuard.of(self, config.engine(), config.storage().memoryLimit());
        this.splitOffs = new SplitOffs();
        splitOffs.onSplit(new SplitListener() {
            @Override
            public void onShardBorn(Owner child, Owner parent) {
                router.learn(List.of(child.claim(), parent.claim()));
            }

            @Override
            public void onOwnerChanged(Owner owner) {
                router.learn(List.of(owner.claim()));
            }
        });
        this.checkpoints = new NodeCheckpoints(config, log, channel, threads, hosts);
        this.reservations = new MemoryReservations(
                self, hosts, memory::room, checkpoints::require, channel.rpc()::call, System::nanoTime);
        reservations.register(channel.rpc(), threads::control);
        this.replicas = new LocalReplicas(
                new RunningReplicas(
                        self,
                        hosts,
                        members,
                        RunningReplicas.by(router, leaders::replicaGone),
                        this::show,
                        context.peers()::others,
                        System::nanoTime),
                directory,
                log,
                new ShardFactory(
                        self,
                        log,
                        new NodeParts(config, directory, log, channel, loopOf, leaders, threads, checkpoints),
                        splitOffs),
                checkpoints::require,
                splitOffs,
                new LocalReplicas.Workers(threads.readers(), threads.background(), threads.births()),
                System::nanoTime);
    }

    private AutoCloseable show(ShardHost host) {
        int group = host.group().groupId();
        return diagnostics.show(group == Catalog.GROUP ? "catalog" : "shard-" + group, host::raftStatus);
    }

    RaftDiagnostics diagnostics() {
        return diagnostics;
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

    /**
     * Makes the replicas of a directory that has been part of the cluster before, while {@code meanwhile} is done,
     * which takes as long. They do not take part yet, and are closed again if {@code meanwhile} fails.
     *
     * @throws IllegalStateException if a replica cannot be made of what there is
     */
    List<ShardHost> recover(ClusterLayout known, Runnable meanwhile) {
        CompletableFuture<List<ShardHost>> recovering = CompletableFuture.supplyAsync(
                () -> replicas.recover(known, true),
                task -> new Thread(task, "elastickv-" + self + "-recovery").start());
        try {
            meanwhile.run();
        } catch (RuntimeException | Error e) {
            // Waits, as the recovery reads the directory, which whoever tries again must have for himself.
            recovering.exceptionally(failure -> List.of()).join().forEach(ShardHost::close);
            throw e;
        }
        try {
            return recovering.join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw cause instanceof IllegalStateException refused
                    ? refused
                    : new IllegalStateException(String.valueOf(cause.getMessage()), cause);
        }
    }

    /**
     * Begins with what is done every now and then, on the node's control thread.
     *
     * @param spared the groups of which others need the checkpoints as they are
     * @param lost told why, if the directory is this node's no more
     * @param full told when the memory becomes full, and when it has room again
     */
    void begin(IntPredicate spared, Consumer<String> lost, Consumer<Boolean> full) {
        threads.everyUnlessIdle(MEMORY_MILLIS, () -> {
            if (memory.poll()) {
                full.accept(memory.isFull());
            }
        });
        checkpoints.spare(spared);
        threads.everyUnlessIdle(NodeCheckpoints.POLL_MILLIS, checkpoints::poll);
        threads.everyUnlessIdle(NodeCheckpoints.POLL_MILLIS, replicas::lookAfterSplits);
        threads.everyUnlessIdle(
                NodeCheckpoints.POLL_MILLIS,
                new SplitCleanup(self, this::states, threads.readers(), System::nanoTime)::poll);
        threads.everyUnlessIdle(REPAIR_MILLIS, replicas::reviveFailed);
        threads.every(DEFENCE_MILLIS, () -> {
            String why = directory.defend();
            if (why != null) {
                lost.accept(why);
            }
        });
    }

    private List<ShardStateMachine> states() {
        return hosts.values().stream().map(ShardHost::stateMachine).toList();
    }

    /** What the log, the checkpoints and the state transfers did. */
    NodeMetrics metrics() {
        CheckpointMetrics.Counts counts = checkpoints.figures().counts();
        NodeLogStats stats = log.stats();
        return new NodeMetrics(
                stats.fsyncs(),
                stats.frames(),
                stats.records(),
                stats.bytes(),
                counts.written(),
                counts.writtenBytes(),
                counts.failed(),
                counts.running(),
                counts.installed(),
                counts.installedBytes(),
                counts.served(),
                counts.servedBytes());
    }

    /** Frees all that the replicas hold, and the directory; after the end of the loops and of the network. */
    @Override
    public void close() {
        diagnostics.close();
        NodeDisk.closeQuietly(log);
        hosts.values().forEach(ShardHost::close);
        NodeDisk.closeQuietly(splitOffs);
        NodeDisk.closeQuietly(directory);
    }
}
