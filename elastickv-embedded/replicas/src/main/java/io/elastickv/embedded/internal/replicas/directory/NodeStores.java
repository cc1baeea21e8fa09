package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.files.FileErrors;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.memory.ProcessMemory;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.storage.DiskSpace;
import io.elastickv.embedded.internal.storage.DiskStorage;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates the state machines of a node's shards on the configured storage. Thread-safe. */
public final class NodeStores implements AutoCloseable {
    private static final String WORKING_FILES = "disk";

    /** The disk storage gets this fraction of the memory limit. The JVM and the page cache need the rest. */
    private static final int MEMORY_DIVISOR = 4;

    /** The memory of the disk storage if the operating system reveals no limit. */
    private static final long DEFAULT_MEMORY_BYTES = 256L << 20;

    private final NodeConfig config;
    private final @Nullable DiskStorage disk;

    private NodeStores(NodeConfig config, @Nullable DiskStorage disk) {
        this.config = config;
        this.disk = disk;
    }

    /**
     * Opens the storage in a data directory that the caller has locked.
     *
     * @param isActive returns whether a feature is active and the directory records that
     * @throws IllegalStateException if the storage cannot be used, or cannot read the directory's checkpoints
     */
    public static NodeStores open(NodeConfig config, Path directory, Predicate<ClusterFeature> isActive) {
        Path working = directory.resolve(WORKING_FILES);
        try {
            if (config.storesOnDisk()) {
                // The log is replayed before the running node learns the cluster version.
                boolean recorded = ClusterFeature.SECOND_DISK_FORMAT.isIn(VersionFile.check(directory));
                DiskStorage disk = DiskStorage.provider().open(config.name(), working, memoryBytes(config));
                disk.useSecondFormatWhen(() -> recorded || isActive.test(ClusterFeature.SECOND_DISK_FORMAT));
                return new NodeStores(config, disk);
            }
            checkConvertible(directory.resolve(DataDirectory.CHECKPOINTS));
            FileTrees.delete(working);
            return new NodeStores(config, null);
        } catch (IOException | UncheckedIOException | StorageException e) {
            throw new IllegalStateException(
                    "dataDirectory = " + directory + ": " + e.getMessage()
                            + FileErrors.advice(e).map(advice -> ". " + advice).orElse(""),
                    e);
        }
    }

    private static long memoryBytes(NodeConfig config) {
        Long chosen = config.storage().memoryLimit();
        long limit = chosen != null ? chosen : new ProcessMemory(Path.of("/")).limitBytes();
        return limit == Long.MAX_VALUE ? DEFAULT_MEMORY_BYTES : limit / MEMORY_DIVISOR;
    }

    /** Checks that any databases in the checkpoints can be read. Recovery would otherwise take them for damaged. */
    private static void checkConvertible(Path checkpoints) throws IOException {
        if (!Files.isDirectory(checkpoints)) {
            return;
        }
        try (Stream<Path> files = Files.walk(checkpoints, 2, FileVisitOption.FOLLOW_LINKS)) {
            if (files.anyMatch(file -> file.toString().endsWith(CheckpointFile.Kind.DATABASE.suffix))) {
                DiskStorage.provider();
            }
        } catch (StorageException e) {
            throw new StorageException(
                    "the directory has data of the disk storage, which must be available until the"
                            + " node has converted that data. " + e.getMessage(),
                    e);
        }
    }

    /** Throws an exception that names the remedy if a start has failed because the heap cannot hold the data. */
    public static void explainHeapShortage(Throwable failure, NodeConfig config) {
        Throwable cause = failure instanceof OutOfMemoryError ? failure : failure.getCause();
        if (cause instanceof OutOfMemoryError
                && !String.valueOf(cause.getMessage()).matches(".*(native thread|direct buffer|Metaspace).*")
                && config.engine() == StorageKind.HEAP
                && !config.storesOnDisk()
                && config.storage().dataDirectory() != null) {
            String advice = "node " + config.name() + " ran out of memory while it loaded its data into the heap."
                    + " Set the storage to OFF_HEAP, or raise -Xmx";
            throw new IllegalStateException(config.storage().choice().after(advice), cause);
        }
    }

    /** Returns a guard that detects when the node's storage is full. */
    public static MemoryGuard guard(NodeConfig config) {
        return config.storage().choice().limitedLikeHeap()
                ? MemoryGuard.limitedLikeHeap(config.name(), config.storage().memoryLimit())
                : guard(config, config.storage().memoryLimit());
    }

    /** Returns a guard that knows only the limits of the JVM and the operating system. */
    public static MemoryGuard physicalGuard(NodeConfig config) {
        return guard(config, null);
    }

    private static MemoryGuard guard(NodeConfig config, @Nullable Long memoryLimit) {
        Path directory = config.storage().dataDirectory();
        return config.storesOnDisk() && directory != null
                ? MemoryGuard.ofDisk(config.name(), () -> DiskSpace.of(directory), memoryLimit)
                : config.environment().newMemoryGuard(config.name(), config.engine(), memoryLimit);
    }

    /** Creates an empty state machine. The catalog is small and read on event loops, so it always stays in memory. */
    public ShardStateMachine newMachine(int group, long epoch, SlotRanges slots) {
        ShardStateMachine machine = disk == null || group == Catalog.GROUP
                ? ShardStateMachine.create(group, epoch, slots, config.engine(), StorageOptions.DEFAULTS)
                : new ShardStateMachine(
                        group, epoch, slots, disk.newStore(slots.first(), slots.last()), SessionLimits.FIRST);
        machine.meter().timeWith(config.environment()::workNanos);
        return machine;
    }

    @Override
    public void close() {
        if (disk != null) {
            disk.close();
        }
    }
}
