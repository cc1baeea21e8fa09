package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.StoreLoader;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSink;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Reads a shard's state from a checkpoint. Different threads may load different files concurrently. */
public final class StateLoad implements AutoCloseable {

    private final CheckpointDirectory directory;
    private final CheckpointManifest manifest;
    private final SessionLimits limits;
    private final StoreLoader store;
    /** The loader for the slots that were handed to another shard, or null if there are none. */
    private final @Nullable StoreLoader given;

    private final AtomicInteger loaded = new AtomicInteger();
    private volatile SessionsPart.@Nullable Contents remembered;

    private StateLoad(
            CheckpointDirectory directory,
            CheckpointManifest manifest,
            SessionLimits limits,
            StoreLoader store,
            @Nullable StoreLoader given) {
        this.given = given;
        this.directory = directory;
        this.manifest = manifest;
        this.limits = limits;
        this.store = store;
    }

    /**
     * Starts to read the checkpoint that {@code manifest} describes.
     *
     * @param limits the session limits that apply if no log entry has set any
     * @param like any store of the shard; the loaded stores use the same storage engine and options
     */
    static StateLoad begin(
            CheckpointDirectory directory, CheckpointManifest manifest, SessionLimits limits, ShardStore like) {
        SlotRanges owned = LoadedState.ownedIn(manifest);
        GivenSlots given = manifest.given();
        // A checkpoint that was written during a merge can contain more slots than the shard owns, namely the higher
        // slots that were being copied to this shard. The exact range is recorded in a checkpoint file that has not
        // been read yet. So let the store accept every higher slot for now, and narrow its range after loading.
        boolean hasCopy = manifest.sessionsVersion() >= SessionsPart.COPY_VERSION;
        StoreLoader kept = owned.isEmpty()
                ? like.newLoader(KeySlot.COUNT - 1, KeySlot.COUNT - 1)
                : like.newLoader(owned.first(), hasCopy ? KeySlot.COUNT - 1 : owned.last());
        StoreLoader away = given == null
                ? null
                : like.newLoader(given.slots().first(), given.slots().last());
        return new StateLoad(directory, manifest, limits, kept, away);
    }

    /** Returns the number of files in the checkpoint. */
    public int fileCount() {
        return manifest.files().size();
    }

    /**
     * Loads the file with the given zero-based number. Each file must be loaded exactly once.
     *
     * @throws io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException if the file is damaged, in
     *     which case the caller must close this load
     */
    public void loadFile(int file) throws IOException {
        CheckpointFile described = manifest.files().get(file);
        directory.read(manifest, file, new FileSink(loaderOf(described).file(manifest, described)));
        loaded.incrementAndGet();
    }

    /**
     * Returns the loader for a file of the checkpoint. There are two loaders, which fill different stores. One loads
     * the slots that the shard owns, and the other loads the slots that the shard has handed to another shard. A file
     * never mixes the two kinds of slots.
     */
    private StoreLoader loaderOf(CheckpointFile file) {
        GivenSlots away = manifest.given();
        return given != null
                        && away != null
                        && file.slots().first() <= away.slots().last()
                ? given
                : store;
    }

    /** Returns the loaded state, which the caller then owns. All files must have been loaded. */
    public LoadedState finish() {
        SessionsPart.Contents contents = remembered;
        if (loaded.get() != fileCount() || contents == null) {
            throw new IllegalStateException("only " + loaded.get() + " of " + fileCount() + " files are loaded");
        }
        ShardStore away = given == null ? null : given.finish(manifest);
        ShardStore kept = store.finish(manifest);
        PartialCopy copy = contents.copy();
        if (copy != null && copy.id().last() < KeySlot.COUNT - 1) {
            kept.beginCommand(manifest.index());
            kept.discardFrom(copy.id().last() + 1).close();
        }
        return new LoadedState(directory, manifest, kept, away, contents);
    }

    /** Frees the loaded data unless {@link #finish} was called. Must not run while a file is loading. Idempotent. */
    @Override
    public void close() {
        store.close();
        if (given != null) {
            given.close();
        }
    }

    private final class FileSink implements CheckpointSink {

        private final StoreLoader.FileLoader entries;

        FileSink(StoreLoader.FileLoader entries) {
            this.entries = entries;
        }

        @Override
        public void entry(CheckpointFile file, byte[] key, byte[] value, long version, long expiresAtMillis)
                throws IOException {
            entries.add(key, value, version, expiresAtMillis);
        }

        @Override
        public void database(CheckpointFile file, CheckpointInput in, Path attachment) throws IOException {
            entries.addDatabase(in, attachment);
        }

        @Override
        public void sessions(CheckpointFile file, CheckpointInput in) throws IOException {
            remembered = SessionsPart.read(in, manifest.sessionsVersion(), limits);
        }

        @Override
        public void endOfFile(CheckpointFile file, CheckpointInput in) throws IOException {
            if (file.kind() != CheckpointFile.Kind.SESSIONS) {
                entries.end(in);
            }
        }
    }
}
