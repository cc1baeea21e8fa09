package io.elastickv.embedded.internal.storage.checkpoint;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.heap.BatchSize;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The directory that stores the checkpoints of one replica. A checkpoint consists of data files and a manifest that
 * lists those files. Each data file gets a new number, and a complete data file is never modified. A checkpoint exists
 * as soon as the manifest file has been renamed to its final name.
 *
 * <p>This class is thread-safe. Except for the getters, its methods may block on file I/O.
 */
public final class CheckpointDirectory {

    /**
     * The default size of a snapshot chunk. A chunk is small enough for one network message and large enough for
     * efficient disk access.
     */
    private static final int CHUNK_BYTES = BatchSize.upTo(256 << 10);

    /** A handle that protects the files of a checkpoint from deletion. */
    public interface Hold extends AutoCloseable {

        /** Returns the manifest of the protected checkpoint. */
        CheckpointManifest manifest();

        /** Returns the files of the checkpoint's databases that {@link #readChunk} can read. */
        default List<AttachedFile> attached() {
            return List.of();
        }

        /** Returns the size of all files that {@link #readChunk} can read. */
        default long totalBytes() {
            return manifest().totalBytes()
                    + attached().stream().mapToLong(AttachedFile::length).sum();
        }

        /** See {@link CheckpointDirectory#readChunk}. */
        int readChunk(int file, long offset, ByteBuffer into) throws IOException;

        /** See {@link CheckpointDirectory#verify}. */
        void verify() throws IOException;

        /**
         * Releases the files, so that the next call of {@link CheckpointDirectory#retain} may delete them. This method
         * is idempotent and performs no I/O.
         */
        @Override
        void close();
    }

    private final NodeFiles files;
    private final Path directory;
    private final int groupId;
    private final CheckpointInventory inventory;
    private @Nullable StagedCheckpoint staged;

    private CheckpointDirectory(NodeFiles files, Path directory, int groupId) {
        this.files = files;
        this.directory = directory;
        this.groupId = groupId;
        this.inventory = new CheckpointInventory(files, directory, groupId);
    }

    /**
     * Opens a checkpoint directory, and creates the directory if it is missing. Reads only the manifests and the
     * lengths of the data files. A damaged manifest causes no exception; {@link #damaged} reports the damage instead.
     *
     * <p>If no checkpoint is damaged, opening the directory also deletes the data files that an unfinished write or
     * transfer left behind.
     *
     * @throws IOException if the files cannot be listed or read, or if a newer release wrote one of the manifests
     */
    public static CheckpointDirectory open(NodeFiles files, Path directory, int groupId) throws IOException {
        CheckpointDirectory opened = new CheckpointDirectory(files, directory, groupId);
        opened.inventory.open();
        return opened;
    }

    /**
     * Returns an instance for a directory that does not exist yet. Creating a directory waits for a disk sync, so the
     * creation is deferred until the first checkpoint is written or received.
     *
     * @return the new instance, or null if the directory already exists
     */
    public static @Nullable CheckpointDirectory createLazily(NodeFiles files, Path directory, int groupId)
            throws IOException {
        return files.exists(directory) ? null : new CheckpointDirectory(files, directory, groupId);
    }

    /** Returns the checkpoints in which no damage has been found, newest first. */
    public List<CheckpointManifest> manifests() {
        return inventory.manifests();
    }

    /**
     * Returns a description of each problem found so far, for use in messages. Each description contains the file, the
     * offset and the kind of damage.
     */
    public List<String> damaged() {
        return inventory.damaged();
    }

    /**
     * Writes a checkpoint, which can take seconds. Only one write may be in progress at a time. This method does not
     * close the source.
     *
     * <p>A checkpoint has one data file for each bucket (a group of consecutive slots). If a bucket has not changed
     * since the previous checkpoint, the new checkpoint reuses the bucket's existing file.
     *
     * @param term the term of the log entry at the source's index
     * @param configuration the group's encoded configuration at the source's index
     * @return the new checkpoint, or the existing checkpoint if the directory already has one at the source's index
     * @throws CaptureFailedException if the source's capture has failed; the existing checkpoints are unchanged
     * @throws IOException if a file could not be written; the existing checkpoints are unchanged
     */
    public CheckpointManifest write(CheckpointSource source, long term, byte[] configuration) throws IOException {
        return write(source, term, configuration, () -> {});
    }

    /**
     * Writes a checkpoint like {@link #write(CheckpointSource, long, byte[])}, and runs a callback between the steps.
     *
     * @param betweenSteps the callback that runs between two steps of the write; each step does a bounded amount of
     *     work
     */
    public CheckpointManifest write(CheckpointSource source, long term, byte[] configuration, Runnable betweenSteps)
            throws IOException {
        CheckpointWrite write = startWrite(source, term, configuration);
        try {
            while (write.step()) {
                betweenSteps.run();
            }
            return write.manifest();
        } finally {
            write.abandon();
        }
    }

    /**
     * Starts a checkpoint write that the caller performs step by step. The caller must call
     * {@link CheckpointWrite#abandon} afterwards, whether the write succeeded or failed.
     *
     * @see #write(CheckpointSource, long, byte[])
     */
    public CheckpointWrite startWrite(CheckpointSource source, long term, byte[] configuration) {
        return new CheckpointWrite(inventory, source, term, configuration);
    }

    /**
     * Reads a whole checkpoint into {@code sink} and verifies every byte. If this method throws an exception, the
     * caller must discard the data that the sink has received.
     *
     * @throws CheckpointDamagedException if a file is missing or corrupt; the checkpoint is then removed from
     *     {@link #manifests}
     */
    public void read(CheckpointManifest manifest, CheckpointSink sink) throws IOException {
        for (int file = 0; file < manifest.files().size(); file++) {
            read(manifest, file, sink);
        }
    }

    /**
     * Reads and verifies one file of a checkpoint. Different files may be read concurrently.
     *
     * @param file the position of the file in {@link CheckpointManifest#files}
     */
    public void read(CheckpointManifest manifest, int file, CheckpointSink sink) throws IOException {
        CheckpointFile wanted = manifest.files().get(file);
        Path path = directory.resolve(wanted.name());
        if (!inventory.hold(manifest)) {
            throw new CheckpointDamagedException(
                    directory.resolve(manifest.name()).toString(),
                    0,
                    "the checkpoint was deleted or is known to be damaged");
        }
        try (NodeFile opened = open(path)) {
            CheckpointInput in = new CheckpointInput(opened, path.toString(), groupId, wanted);
            if (wanted.kind() == CheckpointFile.Kind.BUCKET) {
                in.readEntries(sink);
            } else if (wanted.kind() == CheckpointFile.Kind.DATABASE) {
                sink.database(wanted, in, CheckpointFile.attachmentOf(path));
            } else {
                sink.sessions(wanted, in);
            }
            in.expectEnd();
            sink.endOfFile(wanted, in);
        } catch (CheckpointDamagedException e) {
            inventory.reportDamage(wanted, e);
            throw e;
        } finally {
            inventory.release(manifest);
        }
    }

    /**
     * Records that the replica has loaded its state from the given checkpoint. The next checkpoint may then reuse that
     * checkpoint's files for the buckets that have not changed. Does not block.
     */
    public void markInstalled(CheckpointManifest manifest) {
        inventory.trust(manifest);
    }

    /** Returns the checkpoint that the replica has written or loaded last, or null. Does not block. */
    public @Nullable CheckpointManifest lastUsed() {
        return inventory.lastTrusted();
    }

    /**
     * Verifies every byte of a checkpoint, except for the files of a database.
     *
     * @throws CheckpointDamagedException if a file is missing or corrupt; the checkpoint is then removed from
     *     {@link #manifests}
     */
    public void verify(CheckpointManifest manifest) throws IOException {
        read(manifest, new CheckpointSink() {
            @Override
            public void entry(CheckpointFile file, byte[] key, byte[] value, long version, long expiresAtMillis) {}

            @Override
            public void sessions(CheckpointFile file, CheckpointInput in) throws IOException {
                in.skipRest();
            }
        });
    }

    /**
     * Reads raw bytes of a data file in order to send them to another replica. The bytes are not verified. The caller
     * must first protect the checkpoint from deletion with {@link #hold}.
     *
     * @return the number of bytes added to {@code into}, or -1 at the end of the file
     */
    public int readChunk(CheckpointManifest manifest, int file, long offset, ByteBuffer into) throws IOException {
        return readChunk(directory.resolve(manifest.files().get(file).name()), offset, into);
    }

    private int readChunk(Path path, long offset, ByteBuffer into) throws IOException {
        int count = 0;
        try (NodeFile opened = open(path)) {
            while (into.hasRemaining()) {
                int read = opened.read(into, offset + count);
                if (read < 0) {
                    break;
                }
                count += read;
            }
        }
        return count == 0 && into.hasRemaining() ? -1 : count;
    }

    private NodeFile open(Path path) throws IOException {
        try {
            return files.openForReading(path);
        } catch (NoSuchFileException e) {
            throw new CheckpointDamagedException(path.toString(), 0, "the file is missing");
        }
    }

    /**
     * Protects the files of a checkpoint from deletion by {@link #retain} until the returned handle is closed.
     *
     * @param manifest a checkpoint that {@link #manifests} returned
     * @throws IllegalStateException if the checkpoint has been deleted or is damaged
     */
    public Hold hold(CheckpointManifest manifest) {
        return hold(manifest, List.of());
    }

    /** Like {@link #hold(CheckpointManifest)}, but the handle also reads the files of the checkpoint's databases. */
    public Hold holdWithDatabases(CheckpointManifest manifest) throws IOException {
        List<AttachedFile> attached = new ArrayList<>();
        for (int owner = 0; owner < manifest.files().size(); owner++) {
            CheckpointFile file = manifest.files().get(owner);
            if (file.kind() == CheckpointFile.Kind.DATABASE) {
                Path attachment = CheckpointFile.attachmentOf(directory.resolve(file.name()));
                for (String name : files.list(attachment).stream()
                        .filter(AttachedFile::isValidName)
                        .sorted()
                        .toList()) {
                    try (NodeFile opened = open(attachment.resolve(name))) {
                        attached.add(new AttachedFile(owner, name, opened.size()));
                    }
                }
            }
        }
        return hold(manifest, List.copyOf(attached));
    }

    private Hold hold(CheckpointManifest manifest, List<AttachedFile> attached) {
        if (!inventory.hold(manifest)) {
            throw new IllegalStateException(
                    directory + ": the checkpoint at index " + manifest.index() + " is not available");
        }
        AtomicBoolean held = new AtomicBoolean(true);
        return new Hold() {
            @Override
            public int readChunk(int file, long offset, ByteBuffer into) throws IOException {
                int listed = manifest.files().size();
                if (file >= listed) {
                    Path path = attached.get(file - listed).pathIn(directory, manifest);
                    return CheckpointDirectory.this.readChunk(path, offset, into);
                }
                return CheckpointDirectory.this.readChunk(manifest, file, offset, into);
            }

            @Override
            public List<AttachedFile> attached() {
                return attached;
            }

            @Override
            public void verify() throws IOException {
                CheckpointDirectory.this.verify(manifest);
            }

            @Override
            public CheckpointManifest manifest() {
                return manifest;
            }

            @Override
            public void close() {
                if (held.getAndSet(false)) {
                    inventory.release(manifest);
                }
            }
        };
    }

    /**
     * Starts to receive a snapshot from another replica. If the same snapshot is already being received, this method
     * returns the existing transfer. If a different snapshot is being received, this method aborts that other transfer.
     *
     * @param manifestBytes the result of {@link CheckpointManifest#encode} on the sending replica
     * @throws MalformedCheckpointException if the bytes are not a valid manifest
     * @throws IllegalArgumentException if the snapshot belongs to another group
     */
    public StagedCheckpoint stage(byte[] manifestBytes) throws IOException {
        return stage(manifestBytes, CHUNK_BYTES);
    }

    /**
     * Starts to receive a snapshot like {@link #stage(byte[])}, in chunks of {@code chunkBytes} bytes. The last chunk
     * of a file may be shorter.
     */
    public StagedCheckpoint stage(byte[] manifestBytes, int chunkBytes) throws IOException {
        return stage(manifestBytes, List.of(), chunkBytes);
    }

    /** Starts to receive a snapshot like {@link #stage(byte[])}, together with the files of its databases. */
    public StagedCheckpoint stage(byte[] manifestBytes, List<AttachedFile> attached) throws IOException {
        return stage(manifestBytes, attached, CHUNK_BYTES);
    }

    private synchronized StagedCheckpoint stage(byte[] manifestBytes, List<AttachedFile> attached, int chunkBytes)
            throws IOException {
        StagedCheckpoint current = staged;
        if (current != null && !current.isEnded()) {
            if (current.matches(manifestBytes, attached, chunkBytes)) {
                return current;
            }
            current.abandon();
        }
        CheckpointManifest remoteManifest = CheckpointManifest.decode(manifestBytes);
        if (remoteManifest.group() != groupId) {
            throw new IllegalArgumentException("received a checkpoint of " + GroupName.of(remoteManifest.group())
                    + ", but this directory belongs to " + GroupName.of(groupId));
        }
        inventory.ensureDirectory();
        StagedCheckpoint started =
                new StagedCheckpoint(inventory, remoteManifest, manifestBytes.clone(), attached, chunkBytes);
        staged = started;
        return started;
    }

    /**
     * Deletes all but the newest {@code count} checkpoints. Data files that {@link #hold} protects from deletion remain
     * until a later call.
     */
    public void retain(int count) throws IOException {
        retainUpTo(Long.MAX_VALUE, count);
    }

    /**
     * Like {@link #retain}, but also keeps all checkpoints after {@code index}, and does not count them. Such a
     * checkpoint is a fetched snapshot that the replica has not installed.
     */
    public void retainUpTo(long index, int count) throws IOException {
        if (count < 1) {
            throw new IllegalArgumentException("count = " + count + ": must be at least 1");
        }
        inventory.retainUpTo(index, count);
    }

    /**
     * Deletes the checkpoints that are older than the checkpoint at {@code index}. Does nothing if there is no
     * checkpoint at that index. Files that {@link #hold} protects from deletion remain until a later call of
     * {@link #retain}.
     */
    public void deleteBefore(long index) throws IOException {
        inventory.deleteBefore(index);
    }

    /**
     * Makes the next checkpoint write all its files instead of reusing existing files. The next checkpoint then shares
     * no file with earlier checkpoints, so one damaged file cannot make both unusable.
     */
    public void shareNoFiles() {
        inventory.shareNoFiles();
    }

    /**
     * Deletes the directory and all its files, even the files that {@link #hold} protects. The caller must ensure that
     * no other operation on this object is in progress or starts afterwards.
     */
    public void delete() throws IOException {
        inventory.delete();
    }
}
