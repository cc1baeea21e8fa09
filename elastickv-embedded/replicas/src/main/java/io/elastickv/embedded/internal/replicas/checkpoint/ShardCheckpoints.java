package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.DutyCycle;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.node.base.TrackedExecutor;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory.Hold;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the checkpoints of one replica: writes its own checkpoints, fetches snapshots from other replicas, and
 * retains the checkpoints that other nodes are reading.
 */
public final class ShardCheckpoints implements GroupSnapshots, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ShardCheckpoints.class);

    /**
     * How long {@link #close} waits for checkpoint files that are being written. These writes end quickly because the
     * Raft group is already closed.
     */
    private static final long CLOSE_NANOS = 10_000_000_000L;

    /** Checkpoints smaller than this size are not logged. */
    private static final long NOTEWORTHY_BYTES = 1 << 20;

    /** The approximate size of an entry's lengths, version and expiry time in a checkpoint. */
    static final long ENTRY_OVERHEAD_BYTES = 12;

    /** A database's files may exceed its entries by this factor and the sizes below, and still be worth sending. */
    private static final int MAX_FILES_FACTOR = 3;

    private static final long ROW_OVERHEAD_BYTES = 100;
    private static final long SMALL_FILES_BYTES = 16 << 20;

    final int group;
    final ShardStateMachine machine;
    private final CheckpointDirectory directory;
    private final SnapshotFetcher fetcher;
    final TrackedExecutor background;
    private final int retained;
    private final DutyCycle pace;
    private final CheckpointMetrics figures;
    private final LongSupplier nanos;
    private final StateReaders readers;
    private final SnapshotExports exports;
    private final AtomicBoolean fallback = new AtomicBoolean();

    private volatile boolean sound;
    private volatile boolean lastWriteFailed;

    /** The latest snapshot fetch. Accessed only on the group's event loop. */
    private @Nullable SnapshotFetch fetch;

    /**
     * Creates the checkpoint manager of a replica.
     *
     * @param background writes and loads fetched snapshots, and deletes obsolete checkpoints
     * @param retained the number of checkpoints to keep
     * @param pace throttles the writing of the replica's own checkpoints
     * @param nanos the monotonic clock
     */
    public ShardCheckpoints(
            Environment environment,
            int group,
            ShardStateMachine machine,
            CheckpointDirectory directory,
            SnapshotFetcher fetcher,
            Executor background,
            int retained,
            DutyCycle pace,
            CheckpointMetrics figures,
            LongSupplier nanos) {
        this.group = group;
        this.machine = machine;
        this.directory = directory;
        this.fetcher = fetcher;
        this.background = new TrackedExecutor(environment, background);
        this.retained = retained;
        this.pace = pace;
        this.figures = figures;
        this.nanos = nanos;
        this.readers = new StateReaders(nanos);
        this.exports = new SnapshotExports(machine, directory, (delay, task) -> fetcher.timer.after(delay, task));
    }

    public CheckpointDirectory directory() {
        return directory;
    }

    /**
     * Returns whether the replica has a durable checkpoint that is readable as far as this process knows. May be called
     * on any thread.
     */
    public boolean isSound() {
        return sound;
    }

    /** Records that the replica has a durable, readable checkpoint. */
    public void markSound() {
        sound = true;
    }

    /** Returns whether the latest attempt to write a checkpoint has failed. May be called on any thread. */
    public boolean lastWriteFailed() {
        return lastWriteFailed;
    }

    public static Snapshot snapshot(CheckpointManifest manifest) {
        return new Snapshot(manifest.index(), manifest.term(), manifest.totalBytes(), manifest.keys());
    }

    // ---- writing checkpoints

    @Override
    public Capture capture(long index, long term, Configuration configuration) {
        return capture(index, term, configuration.encode());
    }

    /**
     * Like {@link #capture(long, long, Configuration)}, for a replication engine that has its own encoding of the
     * configuration.
     */
    public Capture capture(long index, long term, byte[] configuration) {
        if (!machine.unsafeChildren().isEmpty()) {
            // Do not write a checkpoint while a shard that was split off from this shard has no checkpoint of its own.
            // After a crash, the new shard can be restored only by replaying the split command in this shard's log. A
            // checkpoint of this shard would make the replay start after the split command.
            throw new IllegalStateException(GroupName.of(group)
                    + ": cannot write a checkpoint until these shards, which were split off from this"
                    + " shard, have their own checkpoints: "
                    + machine.unsafeChildren());
        }
        StateCapture held = machine.beginCheckpoint();
        if (held.index() != index) {
            long heldIndex = held.index();
            held.close();
            throw new IllegalStateException(GroupName.of(group) + ": cannot write a checkpoint at log index " + index
                    + ", because the captured state is at log index " + heldIndex);
        }
        return new OwnCapture(held, term, configuration);
    }

    private final class OwnCapture implements Capture {

        private final StateCapture held;
        private final long term;
        private final byte[] configuration;

        OwnCapture(StateCapture held, long term, byte[] configuration) {
            this.held = held;
            this.term = term;
            this.configuration = configuration;
        }

        @Override
        public List<Snapshot> write() {
            long start = nanos.getAsLong();
            background.begin();
            figures.begun();
            boolean done = false;
            try {
                CheckpointManifest manifest = directory.write(held, term, configuration, pace.begin());
                markSound();
                directory.retainUpTo(manifest.index(), retained);
                done = true;
                figures.wrote(manifest.totalBytes());
                if (manifest.totalBytes() >= NOTEWORTHY_BYTES) {
                    LOG.debug(
                            "{}: checkpoint as of entry {}: {} keys, {} MB in {} ms",
                            GroupName.of(group),
                            manifest.index(),
                            manifest.keys(),
                            String.format("%.1f", manifest.totalBytes() / 1e6),
                            (nanos.getAsLong() - start) / 1_000_000);
                }
                return kept();
            } catch (IOException e) {
                throw new UncheckedIOException(String.valueOf(e.getMessage()), e);
            } finally {
                background.end();
                figures.ended();
                lastWriteFailed = !done;
                if (!done) {
                    figures.notWritten();
                }
            }
        }

        @Override
        public void close() {
            held.close();
        }
    }

    private List<Snapshot> kept() {
        return directory.manifests().stream().map(ShardCheckpoints::snapshot).toList();
    }

    // ---- releasing disk space

    @Override
    public long liveBytes() {
        ShardStore store = machine.store();
        return Math.max(0, store.dataBytes()) + ENTRY_OVERHEAD_BYTES * store.size();
    }

    @Override
    public boolean isOnDisk() {
        return machine.usesDisk();
    }

    @Override
    public boolean areOutdated() {
        CheckpointManifest last = directory.lastUsed();
        DiskAccess disk = machine.store().disk();
        if (last == null || last.keys() == 0) {
            return false;
        }
        return disk == null ? last.hasDatabase() : !last.hasDatabase() || disk.hasOutdatedCheckpoints();
    }

    @Override
    public void shareNoFiles() {
        directory.shareNoFiles();
    }

    @Override
    public List<Snapshot> keepOnly(Snapshot newest) {
        background.begin();
        try {
            for (CheckpointManifest manifest : directory.manifests()) {
                if (manifest.index() == newest.index()) {
                    // Verify the newest checkpoint before deleting the older checkpoints. A checkpoint reuses older
                    // files for unchanged data, and those files may have been damaged since they were written.
                    machine.verify(directory, manifest);
                    deleteBefore(manifest);
                }
            }
        } catch (CheckpointDamagedException e) {
            LOG.debug("{}: the newest checkpoint is damaged", GroupName.of(group), e); // The directory has warned.
        } catch (IOException e) {
            throw new UncheckedIOException(String.valueOf(e.getMessage()), e);
        } finally {
            background.end();
            if (directory.manifests().stream().noneMatch(manifest -> manifest.index() == newest.index())) {
                deleteUnlistedFiles(); // A snapshot has replaced the checkpoint, whose files the verification has kept.
            }
        }
        return kept();
    }

    /**
     * Deletes the checkpoints that are older than the checkpoint at {@code index}. The older checkpoints are unusable,
     * because the log no longer has the entries that directly follow them. Blocks on disk I/O. A failure is only
     * logged.
     */
    public void deleteUnusableBefore(long index) {
        try {
            for (CheckpointManifest manifest : directory.manifests()) {
                if (manifest.index() == index) {
                    deleteBefore(manifest);
                }
            }
        } catch (ClosedByInterruptException e) {
            LOG.debug("the node is closing", e); // The old checkpoints are deleted next time.
        } catch (IOException e) {
            LOG.warn(
                    "{}: old checkpoints could not be deleted; deletion is retried after the next checkpoint: {}",
                    GroupName.of(group),
                    e.toString());
        }
    }

    private void deleteBefore(CheckpointManifest manifest) throws IOException {
        if (Arrays.equals(manifest.configuration(), Configuration.EMPTY.encode())) {
            // This checkpoint does not list the group's members. Keep the older checkpoints, because a recovery must
            // take the members from an older checkpoint.
            directory.retainUpTo(manifest.index(), retained);
        } else {
            directory.deleteBefore(manifest.index());
        }
    }

    // ---- fetching snapshots

    @Override
    public void fetch(String node, long leastIndex, FetchCallback callback) {
        if (!machine.unsafeChildren().isEmpty()) {
            callback.failed(new IllegalStateException(
                    "cannot fetch a snapshot until these shards, which were split off from this shard,"
                            + " have their own checkpoints: "
                            + machine.unsafeChildren()));
            return;
        }
        SnapshotFetch current = fetch;
        if (current != null && current.resumeFrom(node, leastIndex, callback)) {
            return;
        }
        cancelFetch();
        fetch = fetcher.fetch(this, node, leastIndex, callback);
    }

    /** Makes the next fetch ask for the leader's entries, and not for a follower's snapshot or a database's files. */
    void fallBack() {
        fallback.set(true);
    }

    boolean takeFallback() {
        return fallback.getAndSet(false);
    }

    DataSize footprint() {
        if (isOnDisk()) {
            return DataSize.NONE; // Discarding the state would free nothing, because the checkpoints share its files.
        }
        ShardStore store = machine.store();
        return new DataSize(store.size(), Math.max(0, store.dataBytes()), Math.max(0, store.indexBytes()));
    }

    @Override
    public void cancelFetch() {
        SnapshotFetch current = fetch;
        fetch = null;
        if (current != null) {
            current.cancel("the snapshot is not needed any more");
        }
    }

    void installed(CheckpointManifest manifest, long bytes) {
        markSound();
        figures.installed(bytes);
        later(() -> deleteUnusableBefore(manifest.index()));
    }

    /** Runs a task in the background, or on the calling thread if the node is closing. */
    void later(Runnable task) {
        if (!Tasks.tryExecute(background, task, "the node is closing")) {
            task.run(); // States and files must be freed even when the node is closing.
        }
    }

    // ---- serving snapshots

    /**
     * Selects a checkpoint for another node to fetch, and protects the checkpoint from deletion. Only checkpoints that
     * include the log entry {@code leastIndex} qualify. Returns null if no checkpoint qualifies.
     *
     * <p>The fetching node may already have part of a checkpoint, whose index is {@code haveIndex}. If that checkpoint
     * still exists and includes the log entry {@code leastIndex}, this method selects it. Otherwise this method selects
     * the newest checkpoint.
     */
    @Nullable
    Hold hold(String node, long leastIndex, long haveIndex, boolean takesFiles) {
        List<CheckpointManifest> manifests = directory.manifests();
        for (CheckpointManifest manifest : manifests) {
            if (manifest.index() == haveIndex && haveIndex >= leastIndex && !manifest.hasDatabase()) {
                Hold hold = tryHold(manifest);
                if (hold != null) {
                    return hold;
                }
            }
        }
        if (manifests.isEmpty() || manifests.get(0).index() < leastIndex) {
            return null;
        }
        CheckpointManifest newest = manifests.get(0);
        if (!newest.hasDatabase()) {
            return tryHold(newest);
        }
        Hold files = takesFiles && !exports.has(node) ? tryHold(newest) : null;
        if (files != null) {
            // After a split or a large deletion, the files consist mostly of rows that await a compaction.
            if (files.totalBytes()
                    <= MAX_FILES_FACTOR * liveBytes() + ROW_OVERHEAD_BYTES * newest.keys() + SMALL_FILES_BYTES) {
                return files;
            }
            files.close();
        }
        return exports.hold(node, newest, leastIndex);
    }

    /**
     * Deletes the files that only a finished transfer has kept. The next checkpoint would delete them too, but an idle
     * replica writes none, and on a nearly full disk these files take the room for that checkpoint.
     */
    void deleteReleasedFiles(CheckpointManifest sent) {
        if (sent.hasDatabase() || !directory.manifests().contains(sent)) {
            deleteUnlistedFiles();
        }
    }

    private void deleteUnlistedFiles() {
        Runnable deletion = () -> {
            try {
                directory.retain(Integer.MAX_VALUE);
            } catch (IOException e) {
                LOG.debug("{}: unused files stay until the next checkpoint", GroupName.of(group), e);
            }
        };
        Tasks.tryExecute(background, deletion, "the replica is closing");
    }

    /** Returns whether a snapshot is being prepared, which {@link #hold} will return later. */
    boolean isExporting(String node) {
        return exports.isPreparing(node);
    }

    @Nullable
    Hold tryHold(CheckpointManifest manifest) {
        try {
            return directory.holdWithDatabases(manifest);
        } catch (IOException | IllegalStateException e) {
            LOG.debug("{}: a checkpoint was deleted before it could be retained for a reader", GroupName.of(group), e);
            return null;
        }
    }

    /** Returns the nodes that are fetching a checkpoint of this replica. */
    public StateReaders readers() {
        return readers;
    }

    @Override
    public long pinnedIndex() {
        return Math.min(readers.leastIndex(), exports.leastIndex());
    }

    @Override
    public void follows(String node) {
        readers.follows(node);
    }

    /**
     * Rejects new writes of checkpoint files and waits for those in progress. Must be called after the group is closed.
     * Idempotent.
     */
    @Override
    public void close() {
        exports.close();
        if (!background.close(CLOSE_NANOS)) {
            LOG.warn(
                    "{}: a checkpoint is still being written; the replica closes without waiting for it",
                    GroupName.of(group));
        }
    }
}
