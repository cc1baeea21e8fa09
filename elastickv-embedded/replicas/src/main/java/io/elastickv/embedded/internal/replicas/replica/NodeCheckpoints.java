package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.checkpoint.CheckpointMetrics;
import io.elastickv.embedded.internal.replicas.checkpoint.CheckpointService;
import io.elastickv.embedded.internal.replicas.checkpoint.Checkpointer;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds the default engine's rules and warnings to a {@link CheckpointService}. Thread-safe. */
public final class NodeCheckpoints {

    public static final long POLL_MILLIS = 100;
    private static final Logger LOG = LoggerFactory.getLogger(NodeCheckpoints.class);
    private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);

    private final NodeConfig config;
    private final Environment environment;
    private final NodeLog log;
    private final Map<Integer, ShardHost> shards;
    private final CheckpointService service;
    private final Checkpointer checkpointer;
    private final OncePerInterval warnings;

    public NodeCheckpoints(
            NodeConfig config,
            NodeLog log,
            NodeChannel channel,
            NodeThreads threads,
            Map<Integer, ShardHost> shards,
            Peers peers,
            Predicate<ClusterFeature> isActive) {
        this.environment = config.environment();
        this.config = config;
        // If the loss is accepted, the groups usually elect a leader soon, so the first warning can wait.
        this.warnings = config.storage().acceptMemoryLoss()
                ? OncePerInterval.delayed(WARNING_INTERVAL, environment.nanoTime())
                : new OncePerInterval(WARNING_INTERVAL);
        this.log = log;
        this.shards = shards;
        this.service = new CheckpointService(
                config,
                log,
                channel.rpc(),
                threads,
                () -> shards.values().stream().map(ShardHost::group).toList(),
                group -> {
                    ShardHost host = shards.get(group);
                    return host == null ? null : host.checkpoints();
                },
                new LeastBusySenders(config.name(), shards, peers),
                isActive);
        this.checkpointer = service.checkpointer();
        // Another node's request must not start a checkpoint before the node has set the real exclusions.
        checkpointer.excludeWhile(group -> true);
    }

    ShardCheckpoints of(int group, ShardStateMachine machine, CheckpointDirectory directory) {
        return service.of(group, machine, directory);
    }

    public CheckpointMetrics figures() {
        return service.figures();
    }

    /**
     * Prevents checkpoints of a Raft group in two situations:
     *
     * <ul>
     *   <li>{@code byOthers} reports that another component is using the group's state.
     *   <li>A shard that was split off from the group still needs the group's log for recovery.
     * </ul>
     */
    public void excludeWhile(IntPredicate byOthers) {
        checkpointer.excludeWhile(group -> byOthers.test(group) || hasUnsafeChildren(group) || awaitsShipper(group));
    }

    /** Further checkpoints would replace the checkpoint that the shipper is about to reach. */
    private boolean awaitsShipper(int group) {
        ShardHost host = shards.get(group);
        return host != null && host.group().shipping().delaysCompaction(environment.nanoTime());
    }

    private boolean hasUnsafeChildren(int group) {
        ShardHost host = shards.get(group);
        return host != null && !host.stateMachine().unsafeChildren().isEmpty();
    }

    /** Requests a checkpoint of {@code group}, unless one is already requested or in progress. */
    public void require(int group) {
        if (!checkpointer.isPending(group)) {
            checkpointer.requestUnhurried(group);
        }
    }

    /** See {@link CheckpointService#fitTo}. */
    public void fitTo(DataDirectory directory, MemoryGuard guard) {
        service.fitTo(directory, guard);
    }

    /** Stops starting checkpoints. */
    public void close() {
        checkpointer.close();
    }

    /**
     * Runs the periodic work. Must be called every {@value #POLL_MILLIS} ms, by one thread at a time. This method does
     * the following:
     *
     * <ul>
     *   <li>It starts a checkpoint if one is due.
     *   <li>It releases the checkpoints that other nodes have stopped fetching.
     *   <li>It warns about groups that cannot elect a leader because writes that were only in memory may have been
     *       lost.
     * </ul>
     */
    public void poll() {
        service.poll();
        warn();
    }

    /** Returns whether the group has a single voter, in which case it does not wait for any other node. */
    private static boolean isAlone(ReplicaGroup group) {
        Configuration logged = group.members().lastConfiguration();
        return (logged != null ? logged : group.status().committedConfiguration())
                        .voters()
                        .size()
                == 1;
    }

    private void warn() {
        if (!log.memoryLost() || !warnings.tryAcquire(environment.nanoTime())) {
            return;
        }
        List<String> waiting = shards.values().stream()
                .map(ShardHost::group)
                .filter(group -> group.status().memoryLost() && !isAlone(group))
                .map(group -> GroupName.of(group.groupId()))
                .sorted()
                .toList();
        if (!waiting.isEmpty()) {
            LOG.warn(
                    "node {}: the machine restarted before the log was synced, so acknowledged writes may be lost"
                            + " (Durability.MEMORY). The Raft groups {} {}",
                    config.name(),
                    waiting,
                    config.storage().acceptMemoryLoss()
                            ? "cannot elect a leader, because nodes that are down may still have the writes"
                                    + " that this node lost. Setting acceptMemoryLoss() is not enough in this case."
                                    + " Start those nodes, or let the cluster continue without them"
                                    + " (ClusterAdmin.goOnWithout)"
                            : "have replicas on this node that will not take part in elections until they"
                                    + " have recovered the lost writes from their leaders. If all machines of the"
                                    + " cluster restarted, no leader has those writes. In that case, start all nodes"
                                    + " once with acceptMemoryLoss()");
        }
    }
}
