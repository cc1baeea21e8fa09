package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.NodeStorage;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.directory.NodeDisk;
import io.elastickv.embedded.internal.node.replica.StorageUpkeep;
import io.elastickv.embedded.internal.placement.load.LoadReporter;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.GroupListener;
import io.elastickv.embedded.internal.routing.FullNodes;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.jgroupsraft.internal.channel.RaftChannel;
import io.elastickv.jgroupsraft.internal.log.EngineDirectory;
import io.elastickv.jgroupsraft.internal.protocol.SafeElection;
import io.elastickv.jgroupsraft.internal.protocol.SafeRaft;
import io.elastickv.jgroupsraft.internal.replica.JGroupsShard;
import io.elastickv.jgroupsraft.internal.replica.ReplicaContext;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The components that only a node that stores data has: the data directory with the log, the Raft protocol and the
 * replica. Thread-safe.
 */
final class GroupStorage implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupStorage.class);
    private static final long POLL_MILLIS = 100;
    private static final long LOG_MAINTENANCE_MILLIS = 1000;
    private static final long LOCK_RENEWAL_MILLIS = 500;
    private static final long HAND_OVER_MILLIS = 1000;

    final EngineDirectory directory;
    final SafeRaft raft = new SafeRaft();
    final JGroupsShard shard;
    final MemoryGuard memory;

    private final NodeConfig config;
    private final NodeThreads threads;

    /**
     * Locks the directory and recovers the state from the newest checkpoint.
     *
     * @throws IllegalStateException if the directory cannot be used, or its data cannot be read
     */
    GroupStorage(NodeConfig config, EventLoop loop, Rpc rpc, NodeThreads threads, GroupListener listener) {
        try {
            config.engine().checkStart();
        } catch (StorageException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
        this.config = config;
        this.threads = threads;
        this.memory =
                MemoryGuard.of(config.name(), config.engine(), config.storage().memoryLimit());
        this.directory = EngineDirectory.open(
                Objects.requireNonNull(config.storage().dataDirectory()),
                config.name(),
                config.storage().segmentBytes());
        try {
            this.shard = JGroupsShard.recover(new ReplicaContext(
                    config,
                    directory.files(),
                    directory.checkpoints(),
                    directory.log().nodeLog(),
                    loop,
                    rpc,
                    threads,
                    listener));
        } catch (RuntimeException | Error e) {
            NodeDisk.closeQuietly(directory);
            throw e;
        }
    }

    /**
     * Starts the protocol in the channel's stack.
     *
     * @param failure receives the reason if the log fails or this node loses its directory
     */
    void connect(RaftChannel channel, List<String> founders, FoundingRule founding, Consumer<String> failure) {
        Duration electionTimeout = config.consensus().electionTimeout();
        raft.raftId(config.name());
        raft.members(founders);
        raft.attach(directory.log(), directory.storageId(), shard.state())
                .timing(electionTimeout.dividedBy(10), electionTimeout)
                .mayFound(founding);
        directory.log().onFailure(cause -> failure.accept("the write-ahead log failed: " + cause.getMessage()));
        threads.every(LOCK_RENEWAL_MILLIS, () -> {
            String reason = directory.renewLock();
            if (reason != null) {
                failure.accept(reason);
            }
        });
        raft.threadFactory(task -> {
            Thread thread = new Thread(task, "elastickv-" + config.name() + "-raft");
            thread.setDaemon(true);
            return thread;
        });
        shard.start(raft);
        channel.connect(new SafeElection(), raft);
        founding.connected();
        shard.awaitReplay();
    }

    /**
     * Schedules the periodic tasks.
     *
     * @param exporting tests whether a backup is currently reading the state of a Raft group. While a backup is
     *     reading, the group must not write a checkpoint.
     * @param fullnessChanged runs after this node has become full, or has room again
     */
    void begin(IntPredicate exporting, FullNodes fullNodes, Runnable fullnessChanged) {
        shard.excludeCheckpointsWhile(exporting);
        threads.everyEvenIfBlocked(POLL_MILLIS, false, () -> {
            if (memory.poll()) {
                fullNodes.set(config.name(), memory.isFull());
                fullnessChanged.run();
            }
        });
        StorageUpkeep upkeep =
                new StorageUpkeep(() -> List.of(shard.stateMachine()), threads.upkeep(), System::nanoTime);
        threads.every(POLL_MILLIS, upkeep::poll);
        threads.every(LOG_MAINTENANCE_MILLIS, directory.log()::maintain);
        directory.onDescriptorShortage(() -> threads.runEssentialTasksWhile(directory::isWaitingForDescriptor));
        directory.waitForDescriptors(true);
        fullNodes.watchDescriptors(config.name(), directory::isWaitingForDescriptor);
    }

    LoadReporter loadReporter() {
        return new LoadReporter(
                config.name(),
                () -> List.of(shard.metered(shard.checkpoints().liveBytes())),
                directory::freeBytes,
                () -> Double.NaN,
                System::nanoTime);
    }

    NodeMetrics metrics() {
        return NodeStorage.metrics(directory.log().stats(), shard.figures().counts());
    }

    /** Hands the leadership to another member, so that the others need not wait for an election timeout. */
    void handOver(Roster roster) {
        long others = roster.members().stream()
                .filter(member -> !member.equals(config.name()) && roster.isUp(member))
                .count();
        if (raft.status().leading() && others >= raft.status().members().majority()) {
            try {
                raft.transferLeadership(null).get(HAND_OVER_MILLIS, TimeUnit.MILLISECONDS);
            } catch (ExecutionException | TimeoutException e) {
                LOG.debug(
                        "node {} closes without a successor; the other members will elect a leader", config.name(), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Frees the state and releases the directory. Call this method after the protocol and the event loop have ended.
     */
    @Override
    public void close() {
        NodeDisk.closeQuietly(shard);
        NodeDisk.closeQuietly(directory);
    }
}
