package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.backup.StreamedBackup;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.LossMarker;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps backups on the local disk while they travel to or from the meeting place. Thread-safe. */
final class LocalBackups {

    private static final Logger LOG = LoggerFactory.getLogger(LocalBackups.class);

    /** The subdirectory of the data directory that holds the files. */
    static final String DIRECTORY = "backups-in-transit";

    private static final Duration RESTORE_TIMEOUT = Duration.ofHours(24);

    /** A shorter shortage of memory may be garbage that has not been collected yet. */
    private static final long FULL_NANOS = 20_000_000_000L;

    private final NodeAccess node;
    private final Environment environment;
    private final Path directory;
    private final Path incoming;
    private final AtomicLong exports = new AtomicLong();
    private final Durations<Boolean> fullness = new Durations<>();

    LocalBackups(NodeAccess node, Path dataDirectory) {
        this.environment = node.context().config().environment();
        this.node = node;
        this.directory = dataDirectory.resolve(DIRECTORY);
        this.incoming = directory.resolve("incoming");
        InstanceDirectory.deleteQuietly(directory);
    }

    LocalNode.Export export(Duration timeout) throws IOException {
        // The data of the disk storage may not fit on the disk twice. Other nodes prefer a file, because an upload
        // from a file survives the loss of a leader.
        return node.context().config().storesOnDisk() ? stream(timeout) : exportToFile(timeout);
    }

    private LocalNode.Export stream(Duration timeout) {
        StreamedBackup backup = node.backups().stream(timeout);
        warnIfTooLarge(node, backup.length());
        return new LocalNode.Export() {
            @Override
            public long takenMillis() {
                return backup.takenMillis();
            }

            @Override
            public long length() {
                return backup.length();
            }

            @Override
            public InputStream open() {
                return backup.open();
            }

            @Override
            public void close() {
                backup.close();
            }
        };
    }

    private LocalNode.Export exportToFile(Duration timeout) throws IOException {
        Path file = Files.createDirectories(directory).resolve("outgoing-" + exports.incrementAndGet());
        BackupInfo info;
        long length;
        try {
            info = node.backups().exportTo(file, timeout);
            node.backups().verify(file);
            length = Files.size(file);
        } catch (IOException | RuntimeException e) {
            Files.deleteIfExists(file);
            throw e;
        }
        warnIfTooLarge(node, length);
        return new LocalNode.Export() {
            @Override
            public long takenMillis() {
                return info.takenAt().toEpochMilli();
            }

            @Override
            public long length() {
                return length;
            }

            @Override
            public InputStream open() throws IOException {
                return Files.newInputStream(file);
            }

            @Override
            public void close() throws IOException {
                Files.deleteIfExists(file);
            }
        };
    }

    /** Warns if one instance could not restore data of this size, and the cluster cannot spread a restore yet. */
    static void warnIfTooLarge(NodeAccess node, long length) {
        MemoryInfo memory = node.host().memory().orElse(null);
        NodeConfig config = node.context().config();
        // Entries take up to twice as much room in memory as in a backup.
        if (config.deployment().disposable()
                && !node.context().router().isActive(ClusterFeature.GROUP_RECOVERY)
                && memory != null
                && 2 * length > memory.limitBytes().orElse(Long.MAX_VALUE)) {
            LOG.warn(
                    "node {}: the data of {} MB may not fit into the memory of one instance, which must"
                            + " restore it after all instances have stopped. Give the instances more memory, or"
                            + " never stop all of them",
                    config.name(),
                    length / 1_000_000);
        }
    }

    /** See {@link LocalNode#load}. */
    boolean load(InputStream backup) throws IOException {
        Files.createDirectories(directory);
        boolean valid = false;
        try {
            Files.copy(backup, incoming, StandardCopyOption.REPLACE_EXISTING);
            node.backups().verify(incoming);
            valid = true;
        } catch (InvalidRequestException e) {
            if (e.reason() != InvalidRequestException.Reason.DAMAGED) {
                throw new IOException(e.getMessage(), e);
            }
        } finally {
            if (!valid) {
                Files.deleteIfExists(incoming);
            }
        }
        return valid;
    }

    /** Raises the versions of a new cluster above {@code floorMillis}, and imports the loaded backup, if any. */
    void restore(long floorMillis) throws IOException {
        Router router = node.context().router();
        if (floorMillis != 0 && router.isActive(ClusterFeature.LOSS_MARKERS)) {
            List<CompletableFuture<CommandResult>> marked = router.openTable().shards().stream()
                    // The shards that have stayed in the log have their marker there.
                    .filter(shard -> node.context().hosts().containsKey(shard.id()))
                    .map(shard -> mark(router, shard.id(), floorMillis))
                    .toList();
            marked.forEach(environment::join);
        }
        if (Files.exists(incoming)) {
            try {
                node.backups().restore(incoming, RESTORE_TIMEOUT, this::staysFull);
            } catch (ElastickvException e) {
                if (staysFull()) {
                    throw new IOException(
                            "the backup of " + Files.size(incoming) / 1_000_000
                                    + " MB does not fit into one instance. Start an instance with more memory",
                            e);
                }
                throw e;
            }
            Files.delete(incoming);
        }
    }

    private synchronized boolean staysFull() {
        boolean full = node.host().memory().map(MemoryInfo::full).orElse(false);
        return fullness.lasting(Set.of(full), FULL_NANOS, environment.nanoTime())
                .contains(true);
    }

    private CompletableFuture<CommandResult> mark(Router router, int shard, long floorMillis) {
        CompletableFuture<CommandResult> marked = new CompletableFuture<>();
        router.writeTo(
                shard,
                new LossMarker(floorMillis),
                environment.nanoTime() + RESTORE_TIMEOUT.toNanos(),
                new Completion<>() {
                    @Override
                    public void success(CommandResult result) {
                        marked.complete(result);
                    }

                    @Override
                    public void failure(ElastickvException failure) {
                        marked.completeExceptionally(failure);
                    }
                });
        return marked;
    }
}
