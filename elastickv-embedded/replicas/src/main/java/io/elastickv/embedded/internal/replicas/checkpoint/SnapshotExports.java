package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.node.base.Timer;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory.Hold;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Keeps a {@link SnapshotExport} for each node that fetches a replica's database. Thread-safe. */
final class SnapshotExports {
    /** How long a prepared or failed export waits for its reader, which asks many times a second. */
    private static final long UNREAD_NANOS = 10_000_000_000L;

    private final ShardStateMachine machine;
    private final CheckpointDirectory directory;
    private final Timer timer;
    private final Map<String, SnapshotExport> exports = new HashMap<>();
    private boolean closed;

    SnapshotExports(ShardStateMachine machine, CheckpointDirectory directory, Timer timer) {
        this.machine = machine;
        this.directory = directory;
        this.timer = timer;
    }

    /** Returns a snapshot that includes {@code leastIndex}, or null if {@code newest} has to be prepared first. */
    synchronized @Nullable Hold hold(String node, CheckpointManifest newest, long leastIndex) {
        SnapshotExport present = exports.get(node);
        if (present != null && !present.isClosed()) {
            if (present.index() >= leastIndex) {
                return present.hold();
            }
            present.close();
        }
        DiskAccess disk = machine.store().disk();
        if (disk != null && !closed) {
            SnapshotExport export = new SnapshotExport(newest, disk.readers());
            exports.put(node, export);
            var _ = CompletableFuture.runAsync(() -> export.prepare(machine, directory), disk.readers())
                    .whenComplete((done, failure) -> timer.after(UNREAD_NANOS, export::closeIfUnused));
        }
        return null;
    }

    synchronized boolean has(String node) {
        SnapshotExport export = exports.get(node);
        return export != null && !export.isClosed();
    }

    synchronized boolean isPreparing(String node) {
        SnapshotExport export = exports.get(node);
        return export != null && export.isPreparing();
    }

    /** Returns the index after which a reader will need the log, or {@link Long#MAX_VALUE} if no reader will. */
    synchronized long leastIndex() {
        exports.values().removeIf(SnapshotExport::isClosed);
        return exports.entrySet().stream()
                .filter(one -> StateReaders.needsLog(one.getKey()))
                .mapToLong(one -> one.getValue().index())
                .min()
                .orElse(Long.MAX_VALUE);
    }

    synchronized void close() {
        closed = true;
        exports.values().forEach(SnapshotExport::close);
    }
}
