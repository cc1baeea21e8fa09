package io.elastickv.embedded.internal.node.checkpoint;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.base.Timer;
import io.elastickv.embedded.internal.node.base.TrackedExecutor;
import io.elastickv.embedded.internal.shard.LoadedState;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory.Hold;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a checkpoint with a database into a temporary snapshot for other nodes. A snapshot lists the entries, so a node
 * with any storage and of any release can load it. The snapshot is deleted after its last reader. Thread-safe.
 */
final class SnapshotExport {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotExport.class);

    /** How long a finished snapshot waits for its first reader. */
    private static final long UNREAD_NANOS = 60_000_000_000L;

    private static final long RETRY_NANOS = 5_000_000_000L;

    private final ShardStateMachine machine;
    private final CheckpointDirectory checkpoints;
    private final TrackedExecutor background;
    private final Timer timer;
    private volatile @Nullable Export current;
    private volatile boolean closed;

    SnapshotExport(
            ShardStateMachine machine, CheckpointDirectory checkpoints, TrackedExecutor background, Timer timer) {
        this.machine = machine;
        this.checkpoints = checkpoints;
        this.background = background;
        this.timer = timer;
    }

    /** Returns a snapshot that includes {@code leastIndex}, or starts to export {@code newest} and returns null. */
    synchronized @Nullable Hold hold(CheckpointManifest newest, long leastIndex) {
        Export export = current;
        if (export != null) {
            CheckpointDirectory written = export.written;
            if (written == null) {
                return null;
            }
            for (CheckpointManifest intact : written.manifests()) {
                if (intact.index() >= leastIndex) {
                    export.readers++;
                    return new Reader(export, written, intact, new AtomicBoolean());
                }
            }
            export.deleteIfUnread();
        }
        DiskAccess disk = machine.store().disk();
        if (disk != null && !closed) {
            Export started = new Export(newest, disk.newTemporaryPath(), disk.readers());
            current = started;
            background.begin();
            disk.readers().execute(started::write);
        }
        return null;
    }

    boolean isWriting() {
        Export export = current;
        return export != null && export.writing;
    }

    /** Returns the index after which a reader will need the log, or {@link Long#MAX_VALUE} if there is no snapshot. */
    long index() {
        Export export = current;
        return export == null ? Long.MAX_VALUE : export.source.index();
    }

    /** Aborts the snapshot that is being written. */
    void close() {
        closed = true;
    }

    private final class Export {
        final CheckpointManifest source;
        final Path path;
        final Executor blocking;
        volatile @Nullable CheckpointDirectory written;
        volatile boolean writing = true;

        /** Guarded by the enclosing object. */
        int readers;

        Export(CheckpointManifest source, Path path, Executor blocking) {
            this.source = source;
            this.path = path;
            this.blocking = blocking;
        }

        void write() {
            try (LoadedState state = machine.load(checkpoints, source);
                    StateCapture capture = state.capture()) {
                CheckpointDirectory target = CheckpointDirectory.open(NodeFiles.system(), path, source.group());
                target.write(capture, source.term(), source.configuration(), () -> {
                    if (closed) {
                        capture.close();
                    }
                });
                written = target;
            } catch (IOException | RuntimeException e) {
                if (!closed) {
                    LOG.warn(
                            "{}: a snapshot for another node could not be written, and will be tried again: {}",
                            GroupName.of(source.group()),
                            e.toString());
                }
            } finally {
                writing = false;
                background.end();
                timer.after(written == null ? RETRY_NANOS : UNREAD_NANOS, this::deleteIfUnread);
            }
        }

        void release() {
            synchronized (SnapshotExport.this) {
                readers--;
                deleteIfUnread();
            }
        }

        void deleteIfUnread() {
            synchronized (SnapshotExport.this) {
                if (readers == 0) {
                    current = current == this ? null : current;
                    blocking.execute(() -> FileTrees.deleteQuietly(path));
                }
            }
        }
    }

    private record Reader(
            Export export, CheckpointDirectory directory, CheckpointManifest manifest, AtomicBoolean ended)
            implements Hold {
        @Override
        public void close() {
            if (!ended.getAndSet(true)) {
                export.release();
            }
        }
    }
}
