package io.elastickv.embedded.internal.replicas.checkpoint;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.shard.LoadedState;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory.Hold;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.StreamedCheckpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Presents a checkpoint with a database to one other node as a checkpoint with bucket files, which a node with any
 * storage and of any release can load. Thread-safe.
 */
final class SnapshotExport {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotExport.class);

    private final CheckpointManifest source;
    private final Executor blocking;
    private final AtomicInteger holds = new AtomicInteger();
    private volatile boolean preparing = true;
    private volatile boolean closed;
    private volatile @Nullable StreamedCheckpoint stream;
    private volatile @Nullable StateCapture capture;

    @GuardedBy("this")
    private @Nullable LoadedState state;

    SnapshotExport(CheckpointManifest source, Executor blocking) {
        this.source = source;
        this.blocking = blocking;
    }

    /** Opens a copy of the checkpoint and computes the manifest. Reads all entries, and only logs a failure. */
    synchronized void prepare(ShardStateMachine machine, CheckpointDirectory directory) {
        try {
            if (!closed) {
                LoadedState loaded = machine.load(directory, source);
                state = loaded;
                stream = new StreamedCheckpoint(source, () -> newCapture(loaded));
            }
        } catch (IOException | RuntimeException e) {
            if (!closed) {
                LOG.warn(
                        "{}: a snapshot for another node could not be prepared, and will be tried again: {}",
                        GroupName.of(source.group()),
                        e.toString());
            }
        } finally {
            preparing = false;
        }
    }

    private StateCapture newCapture(LoadedState loaded) {
        closeCapture();
        StateCapture opened = loaded.capture();
        capture = opened;
        if (closed) {
            opened.close();
        }
        return opened;
    }

    private void closeCapture() {
        StateCapture open = capture;
        if (open != null) {
            open.close();
        }
    }

    boolean isPreparing() {
        return preparing;
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns the index of the last log entry that the snapshot includes. */
    long index() {
        return source.index();
    }

    /** Returns the snapshot, or null if it is not prepared. Closing the last handle closes this export. */
    @Nullable
    Hold hold() {
        StreamedCheckpoint prepared = stream;
        if (prepared == null) {
            return null;
        }
        holds.incrementAndGet();
        AtomicBoolean held = new AtomicBoolean(true);
        return new Hold() {
            @Override
            public CheckpointManifest manifest() {
                return prepared.manifest();
            }

            @Override
            public int readChunk(int file, long offset, ByteBuffer into) throws IOException {
                synchronized (SnapshotExport.this) {
                    try {
                        return prepared.readChunk(file, offset, into);
                    } catch (IOException | RuntimeException e) {
                        SnapshotExport.this.close();
                        throw e;
                    }
                }
            }

            @Override
            public void verify() {
                SnapshotExport.this.close(); // The next export reads and checks all entries.
            }

            @Override
            public void close() {
                if (held.getAndSet(false)) {
                    holds.decrementAndGet();
                    closeIfUnused();
                }
            }
        };
    }

    void closeIfUnused() {
        if (holds.get() == 0) {
            close();
        }
    }

    /** Aborts any reading, and frees the copy in the background. Idempotent. */
    void close() {
        closed = true;
        closeCapture();
        blocking.execute(this::free);
    }

    private synchronized void free() {
        stream = null;
        if (state != null) {
            state.close();
        }
    }
}
