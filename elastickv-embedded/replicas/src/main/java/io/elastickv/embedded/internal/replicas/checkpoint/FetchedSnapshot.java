package io.elastickv.embedded.internal.replicas.checkpoint;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Incoming;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.LoadCallback;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.shard.LoadedState;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A snapshot that is stored and verified in the replica's checkpoint directory, but is not installed. Thread-safe. */
final class FetchedSnapshot implements Incoming {

    private final ShardCheckpoints replica;
    private final CheckpointManifest manifest;
    private final long bytes;
    private final boolean fitsBeside;
    private final Runnable onClosed;

    @GuardedBy("this")
    private @Nullable LoadedState loaded;

    @GuardedBy("this")
    private boolean closed;

    /**
     * Creates an instance.
     *
     * @param fitsBeside whether the node has memory for both the snapshot and the old state
     * @param onClosed runs once, when the snapshot has been installed or dropped. Until then, the transfer counts as
     *     running and keeps its memory reservation.
     */
    FetchedSnapshot(
            ShardCheckpoints replica, CheckpointManifest manifest, long bytes, boolean fitsBeside, Runnable onClosed) {
        this.replica = replica;
        this.manifest = manifest;
        this.bytes = bytes;
        this.fitsBeside = fitsBeside;
        this.onClosed = onClosed;
    }

    @Override
    public Snapshot snapshot() {
        return ShardCheckpoints.snapshot(manifest);
    }

    @Override
    public Configuration configuration() {
        return Configuration.decode(manifest.configuration());
    }

    @Override
    public boolean discardsState() {
        return !fitsBeside;
    }

    @Override
    public void load(LoadCallback callback) {
        Runnable freeOldState = fitsBeside ? () -> {} : replica.machine.discardState();
        replica.later(() -> {
            try {
                freeOldState.run();
                checkOpen();
                keep(replica.machine.load(replica.directory(), manifest));
            } catch (IOException | RuntimeException | Error e) {
                replica.fallBack();
                callback.failed(e);
                return;
            }
            callback.loaded();
        });
    }

    private synchronized void checkOpen() throws IOException {
        if (closed) {
            throw new IOException("the snapshot is not needed any more");
        }
    }

    private synchronized void keep(LoadedState state) throws IOException {
        if (closed) {
            state.close();
        }
        checkOpen();
        loaded = state;
    }

    @Override
    public synchronized void install() {
        if (loaded == null) {
            throw new IllegalStateException("the snapshot has not been loaded");
        }
        replica.machine.install(loaded, replica::later);
        replica.installed(manifest, bytes);
    }

    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            if (loaded != null) {
                loaded.close();
            }
        }
        onClosed.run();
    }
}
