package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ChannelListener;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Adds the network, the files and the machine's resources to the {@link Environment}. Files are reached through the
 * file system of the data directory's path. Thread-safe.
 */
public class NodeEnvironment extends Environment {
    public static final NodeEnvironment REAL = new NodeEnvironment();

    protected NodeEnvironment() {}

    /** Creates a network endpoint that is not started yet. */
    public NodeChannel newChannel(ChannelConfig config, ChannelListener listener) {
        return new ClusterChannel(config, listener);
    }

    /** Opens a write-ahead log, and starts its threads. */
    public NodeLog openLog(NodeLogOptions options) {
        return NodeLog.open(options);
    }

    /** Starts to run an event loop. */
    public void start(EventLoop loop) {
        loop.start();
    }

    /** Returns the parent of temporary data directories. */
    public Path temporaryDirectory() {
        return Path.of(System.getProperty("java.io.tmpdir"));
    }

    /** Returns the machine's name, or an empty string if the name is unknown. */
    public String hostName() {
        return System.getenv().getOrDefault("HOSTNAME", "");
    }

    /** Returns the {@link BootId}, which all containers on a machine share, or an empty string if there is none. */
    public String bootId() {
        return BootId.read();
    }

    /** Reads the clock that measures the work of applying a command. In a simulation, work takes no virtual time. */
    public long workNanos() {
        return System.nanoTime();
    }

    /** Returns the fraction of the processors that is in use. */
    public double processorUse() {
        return Processors.inUse();
    }

    /** Adjusts the JVM's {@link HeapBudget} to the latest garbage collections. */
    public void measureHeap() {
        HeapBudget.JVM.update(
                StoredBytes.HEAP.total() + StoredBytes.INDEX_BUILDS.total(), StoredBytes.INDEX_BACKLOGS.total());
    }

    /** See {@link MemoryGuard#of}. */
    public MemoryGuard newMemoryGuard(String node, StorageKind engine, @Nullable Long limitBytes) {
        return MemoryGuard.of(node, engine, limitBytes);
    }

    /** Runs a blocking task to its end, even if the calling thread is interrupted. */
    public void runUninterruptibly(String threadName, Runnable task) {
        Uninterruptibly.run(threadName, task);
    }
}
