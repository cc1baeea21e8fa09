package io.elastickv.embedded.internal.backup;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.ImportMode;
import io.elastickv.api.ImportResult;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import io.elastickv.embedded.internal.transport.Rpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link Backups} for a node, and serves the export requests that other nodes send to this node's replicas.
 * Thread-safe.
 */
public final class BackupService implements Backups, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupService.class);

    /**
     * The disk space that exports must leave free. The space holds two segments of the Raft log. The node can therefore
     * keep writing its log while the operator is notified that the disk is full.
     */
    private static final long RESERVE_BYTES = 128L << 20;

    /**
     * The parts of the node that the service uses.
     *
     * @param name the name of the node
     * @param routes supplies the route table, or null until the cluster has formed
     * @param clusterId supplies the cluster ID, which is empty until the cluster has formed
     * @param shards looks up this node's replica of a shard
     * @param dataDirectory the node's data directory, or null if the node stores no data
     */
    public record Node(
            Environment environment,
            String name,
            Rpc rpc,
            Supplier<@Nullable RouteTable> routes,
            Supplier<String> clusterId,
            Store store,
            ClusterVersion version,
            IntFunction<@Nullable ExportableShard> shards,
            @Nullable Path dataDirectory,
            LongSupplier wallMillis) {}

    private final Node node;
    private final Environment environment;
    private final NodeFiles files = NodeFiles.system();
    private final ExecutorService writer;
    private final @Nullable ExportServer server;
    private final ScanDirectories scans;
    private volatile boolean closed;
    private volatile Runnable imported = () -> {};

    /** Creates the service. If the node stores data, the service immediately starts to serve other nodes. */
    public BackupService(Node node) {
        this.environment = node.environment;
        this.node = node;
        this.writer = environment.newPool("elastickv-" + node.name + "-backup", 1);
        Path data = node.dataDirectory;
        scans = new ScanDirectories(
                data == null ? null : data.resolve("export"), Path.of(System.getProperty("java.io.tmpdir")));
        if (data == null) {
            server = null;
        } else {
            server = new ExportServer(
                    environment,
                    node.shards,
                    new ShardExport.SpoolContext(
                            files, data.resolve("export"), writer, () -> usableBytes(data), RESERVE_BYTES));
            server.deleteLeftovers();
            server.register(node.rpc::register);
        }
    }

    private static long usableBytes(Path directory) {
        try {
            return Files.getFileStore(directory).getUsableSpace();
        } catch (IOException e) {
            // The free space is unknown, so assume that there is enough. If the disk is full, a write will fail.
            return Long.MAX_VALUE;
        }
    }

    @Override
    public BackupInfo exportTo(Path file, Duration timeout) {
        return exportTo(file, timeout, progress -> {});
    }

    @Override
    public BackupInfo exportTo(Path file, Duration timeout, Consumer<Progress> listener) {
        Objects.requireNonNull(listener, "listener");
        Path target = resolve(file);
        BackupInfo info = export(target, Bytes.empty(), timeout, listener);
        LOG.debug("exported {} entries of {} shards to {}", info.entries(), info.shards(), target);
        return info;
    }

    private static Path resolve(Path file) {
        try {
            return ConfiguredPaths.resolve("file", Objects.requireNonNull(file, "file"))
                    .toAbsolutePath();
        } catch (IllegalArgumentException e) {
            throw ApiMapping.invalid(String.valueOf(e.getMessage()));
        }
    }

    private BackupInfo export(Path file, Bytes prefix, Duration timeout, Consumer<Progress> listener) {
        long deadlineNanos = deadline(timeout);
        RouteTable first = awaitRoutes(deadlineNanos);
        return exporter(listener).export(file, prefix, node.clusterId.get(), () -> presentShards(first), deadlineNanos);
    }

    /**
     * Takes a backup that needs no local file. The caller must read the backup promptly, and close it.
     *
     * @param timeout the time limit of this call, and of each later reading of the backup
     */
    public StreamedBackup stream(Duration timeout) {
        long deadlineNanos = deadline(timeout);
        RouteTable first = awaitRoutes(deadlineNanos);
        return exporter(progress -> {}).stream(node.clusterId.get(), () -> presentShards(first), deadlineNanos);
    }

    private Exporter exporter(Consumer<Progress> listener) {
        LeaderCalls calls = new LeaderCalls(environment, node.rpc, this::pause);
        return new Exporter(calls, files, node.wallMillis, listener);
    }

    private List<ShardRoute> presentShards(RouteTable first) {
        RouteTable present = node.routes.get();
        return (present == null ? first : present).shards();
    }

    private void pause(long millis) throws InterruptedException, ExportFailedException {
        if (closed) {
            throw new ExportFailedException("node " + node.name + " is closed");
        }
        environment.sleep(millis);
    }

    @Override
    public ImportResult importFrom(Path file, ImportMode mode, Duration timeout) {
        return importFrom(file, mode, timeout, progress -> {});
    }

    @Override
    public ImportResult importFrom(Path file, ImportMode mode, Duration timeout, Consumer<Progress> listener) {
        Objects.requireNonNull(listener, "listener");
        Objects.requireNonNull(file, "file");
        Objects.requireNonNull(mode, "mode");
        ImportResult result = importer(node.store, () -> closed).run(resolve(file), mode, deadline(timeout), listener);
        imported.run();
        return result;
    }

    /** Sets an action that runs on the caller's thread after each successful import. */
    public void afterImport(Runnable action) {
        imported = action;
    }

    /** Imports a backup into a new cluster, while the node's router still holds back all other callers. */
    public void restore(Path file, Duration timeout, BooleanSupplier givesUp) {
        importer(node.store.evenIfHeld().withTimeout(timeout), () -> closed || givesUp.getAsBoolean())
                .run(file, ImportMode.OVER_EXISTING, deadline(timeout), progress -> {});
    }

    private Importer importer(Store store, BooleanSupplier givesUp) {
        return new Importer(
                environment,
                files,
                store,
                new TokenFloor(store, node.version, node.wallMillis),
                () -> store.hasEnded() || givesUp.getAsBoolean());
    }

    @Override
    public BackupInfo verify(Path file) {
        return new BackupContents(files, resolve(file)).info();
    }

    @Override
    public void scan(Bytes prefix, Duration timeout, BiConsumer<Bytes, Bytes> visitor) {
        try {
            Path directory = scans.create(hasRoomForScan());
            Path file = directory.resolve("export");
            try {
                export(
                        file,
                        node.version.isActive(ClusterFeature.EXPORT_BY_PREFIX) ? prefix : Bytes.empty(),
                        timeout,
                        progress -> {});
                Set<Bytes> shown = new HashSet<>();
                new BackupContents(files, file).forEach((key, value, expiresAtMillis) -> {
                    if (!HiddenKeys.isHidden(key)
                            && ReservedKeys.startsWith(key, UnsafeBytes.array(prefix))
                            && shown.add(UnsafeBytes.wrap(key))) {
                        visitor.accept(UnsafeBytes.wrap(key), UnsafeBytes.wrap(value));
                    }
                });
            } finally {
                FileTrees.delete(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot use the temporary file that a consistent scan"
                            + " needs; free space in the data directory, or set java.io.tmpdir to a writable directory",
                    e);
        }
    }

    /**
     * Returns whether the disk has room for the temporary file of a scan. The file's size is not known in advance, so
     * this method assumes that the file is as large as the maximum heap. The heap is a useful bound, because a scan
     * produces a snapshot of a map, and that snapshot has to fit into the heap.
     */
    private boolean hasRoomForScan() {
        Path data = node.dataDirectory;
        return data != null && usableBytes(data) - RESERVE_BYTES >= HeapBudget.HEAP_BYTES;
    }

    private long deadline(Duration timeout) {
        return environment.nanoTime() + Timeouts.nanos(timeout);
    }

    private RouteTable awaitRoutes(long deadlineNanos) {
        RouteTable routes = node.routes.get();
        while (routes == null) {
            if (closed) {
                throw new UnavailableException("node " + node.name + " is closed");
            }
            if (environment.nanoTime() - deadlineNanos >= 0) {
                throw new UnavailableException(
                        "node " + node.name + ": the cluster has not formed or was not reached before the timeout");
            }
            try {
                environment.sleep(10);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new UnavailableException("node " + node.name + ": the thread was interrupted", e);
            }
            routes = node.routes.get();
        }
        return routes;
    }

    /** Ends exports that have received no request for a while. Call this method about once per second. */
    public void expire() {
        if (server != null) {
            server.expire(environment.nanoTime());
        }
    }

    /**
     * Returns whether an export is reading the shard's state or is about to read it. In that case a checkpoint of the
     * shard should wait.
     */
    public boolean isReserved(int shard) {
        return server != null && server.isReserved(shard);
    }

    /** Ends the exports in progress. Call this method before the replicas are closed. Idempotent. */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        if (server != null) {
            server.close();
        }
    }

    /**
     * Stops the writer thread and waits for it. Call this method after the event loops have stopped submitting tasks,
     * and before the replicas' memory is freed.
     */
    public void awaitEnd() {
        writer.shutdown();
        if (!Uninterruptibly.awaitEnd(writer, 5)) {
            writer.shutdownNow();
        }
    }
}
