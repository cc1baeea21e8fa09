package io.elastickv.benchmarks.cluster;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.raft.contract.CheckpointCallback;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.samples.LocalCluster;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/** A cluster of one node in this process. The node never splits or merges shards on its own. */
public final class SingleNode implements AutoCloseable {

    public static final Duration TIMEOUT = Duration.ofMinutes(5);

    /**
     * The time without checkpoint activity after which no further checkpoint is expected. The node checks every 100 ms
     * whether a checkpoint is due, so a due checkpoint starts within this time.
     */
    private static final long QUIET_MILLIS = 300;

    private final Elastickv builder;
    private final Path directory;
    private ElastickvNode node;

    private SingleNode(UnaryOperator<Elastickv> customization, StorageEngine engine, Path directory) {
        var member = new LocalCluster.Member("n1", LocalCluster.freePort(), false, List.of(), directory);
        this.builder = customization.apply(member.builder()).storage(engine).requestTimeout(Duration.ofMinutes(1));
        this.directory = directory;
        this.node = builder.start();
        node.awaitReady(TIMEOUT);
        node.admin().setAutomation(Automation.OFF, TIMEOUT);
    }

    /** Starts a node with the default settings. */
    public static SingleNode start(StorageEngine engine, Path directory) {
        return new SingleNode(UnaryOperator.identity(), engine, directory);
    }

    /** Starts a node that writes no routine checkpoints, so that their cost is not added to other measurements. */
    public static SingleNode startWithoutRoutineCheckpoints(StorageEngine engine, Path directory) {
        return new SingleNode(builder -> builder.checkpoints(1L << 40, 1L << 40), engine, directory);
    }

    /** Starts a node whose process may use the given memory, and whose writes do not wait for the disk. */
    public static SingleNode startWithMemoryLimit(StorageEngine engine, long bytes, Path directory) {
        return new SingleNode(builder -> builder.memoryLimit(bytes).durability(Durability.MEMORY), engine, directory);
    }

    public ElastickvNode node() {
        return node;
    }

    public KeyValueStore store() {
        return node.store();
    }

    public DistributedMap<Bytes, Bytes> map() {
        return node.map("m", Codecs.bytes(), Codecs.bytes());
    }

    /** Closes the node. {@link #reopen} starts it again. */
    @Override
    public void close() {
        node.close();
    }

    /** Starts the closed node, and returns the number of keys as soon as every shard has answered a read. */
    public long reopen() {
        node = builder.start();
        node.awaitReady(TIMEOUT);
        return store().size();
    }

    /**
     * Writes a checkpoint of every shard and returns the total size of the checkpoints in bytes. The public API cannot
     * request a checkpoint, so this method calls the replicas directly.
     *
     * <p>A replica throttles a checkpoint by pausing between writes. Each checkpoint runs on its own thread, so that
     * the pauses of different checkpoints overlap.
     */
    public long checkpoint() {
        List<CompletableFuture<Long>> sizes = new ArrayList<>();
        for (ShardInfo shard : node.cluster().shards()) {
            ShardHost host =
                    Objects.requireNonNull(((EmbeddedNode) node).hosts().get(shard.id()));
            CompletableFuture<Long> size = new CompletableFuture<>();
            CheckpointCallback callback = new CheckpointCallback() {
                @Override
                public void saved(Snapshot snapshot) {
                    size.complete(snapshot.bytes());
                }

                @Override
                public void failed(Throwable cause) {
                    size.completeExceptionally(cause);
                }
            };
            host.loop().execute(() -> host.group().checkpoint(task -> new Thread(task).start(), callback));
            sizes.add(size.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
        }
        return sizes.stream().mapToLong(CompletableFuture::join).sum();
    }

    /** Waits until the node has finished the checkpoints that earlier operations have caused. */
    public void awaitCheckpoints() throws InterruptedException {
        long written;
        do {
            await("the end of a checkpoint", () -> node.metrics().checkpointsRunning() == 0);
            written = node.metrics().checkpointsWritten();
            TimeUnit.MILLISECONDS.sleep(QUIET_MILLIS);
        } while (node.metrics().checkpointsRunning() > 0 || node.metrics().checkpointsWritten() != written);
    }

    /** Returns the total size of the files in the node's data directory. */
    public long diskBytes() {
        return sizeOf(directory.toFile());
    }

    /** Uses {@link File}, which tolerates files that the node deletes meanwhile. */
    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Arrays.stream(children).mapToLong(SingleNode::sizeOf).sum();
    }

    /** Polls a condition until it is true. Throws an exception that names {@code what} after {@link #TIMEOUT}. */
    public static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("timed out after " + TIMEOUT + " while waiting for " + what);
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    /** Throws an exception if a count is wrong, so that a benchmark never reports the cost of a wrong result. */
    public static void expect(String what, long expected, long actual) {
        if (actual != expected) {
            throw new IllegalStateException(what + " is " + actual + ", but must be " + expected);
        }
    }
}
