package io.elastickv.embedded.internal.storage.checkpoint;

import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being received from another replica. The received files become a checkpoint only when
 * {@link #commit} succeeds. Chunks may arrive in any order and more than once.
 *
 * <p>This class is thread-safe.
 */
public final class StagedCheckpoint {

    /**
     * A snapshot chunk, which is the range of a data file that is transferred as one unit.
     *
     * @param file the position of the file in {@link CheckpointManifest#files}
     * @param offset the byte offset of the chunk within the file
     * @param length the length of the chunk in bytes
     */
    public record Piece(int file, long offset, int length) {}

    /** Verifies the files of a database, which carry their own checksums. */
    @FunctionalInterface
    public interface DatabaseCheck {
        /** Reads all files, and throws {@link CheckpointDamagedException} if one is missing or corrupt. */
        void verify(CheckpointInput in, Path attachment) throws IOException;
    }

    private static final int VERIFY_BUFFER_BYTES = 256 * 1024;

    private final CheckpointInventory inventory;
    private final byte[] remoteManifestBytes;
    private final int chunkBytes;
    private final CheckpointManifest manifest;
    private final List<AttachedFile> attached;
    private final long[] lengths;
    /** For each file, the numbers of the chunks that have been received. */
    private final List<BitSet> received = new ArrayList<>();

    private final @Nullable NodeFile[] open;
    private final long[] unsynced;
    private long receivedBytes;
    private boolean ended;
    private @Nullable CheckpointManifest committed;

    StagedCheckpoint(
            CheckpointInventory inventory,
            CheckpointManifest remoteManifest,
            byte[] remoteManifestBytes,
            List<AttachedFile> attached,
            int chunkBytes) {
        if (chunkBytes < 1) {
            throw new IllegalArgumentException("chunkBytes = " + chunkBytes + ": must be positive");
        }
        this.inventory = inventory;
        this.remoteManifestBytes = remoteManifestBytes;
        this.chunkBytes = chunkBytes;
        this.attached = List.copyOf(attached);
        List<CheckpointFile> listed = remoteManifest.files();
        for (AttachedFile file : attached) {
            if (file.owner() >= listed.size() || listed.get(file.owner()).kind() != CheckpointFile.Kind.DATABASE) {
                throw new MalformedCheckpointException(0, "the file " + file.name() + " belongs to no database");
            }
        }
        this.lengths = LongStream.concat(
                        listed.stream().mapToLong(CheckpointFile::length),
                        attached.stream().mapToLong(AttachedFile::length))
                .toArray();
        for (long length : lengths) {
            if (length > (long) Integer.MAX_VALUE * chunkBytes) {
                throw new MalformedCheckpointException(0, "a file is too large (" + length + " bytes)");
            }
            received.add(new BitSet());
        }
        List<CheckpointFile> localFiles = new ArrayList<>();
        for (CheckpointFile file : remoteManifest.files()) {
            CheckpointFile numbered = file.withNumber(inventory.newNumber());
            inventory.addUnfinished(numbered.name(), numbered.number());
            localFiles.add(numbered);
        }
        this.manifest = remoteManifest.withFiles(localFiles, remoteManifest.sessionsVersion());
        this.open = new @Nullable NodeFile[lengths.length];
        this.unsynced = new long[lengths.length];
    }

    /** Returns the size of all files, including those of a database. */
    public long totalBytes() {
        return LongStream.of(lengths).sum();
    }

    /** Returns the manifest of the snapshot, with the file numbers that this replica has assigned. */
    public CheckpointManifest manifest() {
        return manifest;
    }

    /** Returns the first chunk that has not been received, or null if all chunks have been received. */
    public @Nullable Piece nextMissing() {
        return nextMissing(null);
    }

    /**
     * Returns the first missing chunk that follows {@code after}, or null if there is none. A caller can use this
     * method to keep several chunk requests in flight. If {@code after} is null, the search starts at the beginning.
     */
    public synchronized @Nullable Piece nextMissing(@Nullable Piece after) {
        int file = after == null ? 0 : after.file();
        int chunk = after == null ? 0 : (int) (after.offset() / chunkBytes) + 1;
        for (; file < received.size(); file++, chunk = 0) {
            int missing = received.get(file).nextClearBit(chunk);
            if (missing < chunkCount(file)) {
                return chunk(file, missing);
            }
        }
        return null;
    }

    private int chunkCount(int file) {
        return (int) ((lengths[file] + chunkBytes - 1) / chunkBytes);
    }

    private Piece chunk(int file, int number) {
        long offset = (long) number * chunkBytes;
        return new Piece(file, offset, (int) Math.min(chunkBytes, lengths[file] - offset));
    }

    /** Returns the number of bytes received so far. */
    public synchronized long receivedBytes() {
        return receivedBytes;
    }

    /**
     * Stores one complete chunk. A chunk that has already been received is ignored.
     *
     * @throws IllegalArgumentException if the position and the length do not match exactly one chunk
     * @throws IllegalStateException if the transfer has been committed or aborted
     */
    public synchronized void write(int file, long offset, ByteBuffer bytes) throws IOException {
        checkInProgress();
        if (file < 0 || file >= received.size() || offset < 0 || offset % chunkBytes != 0) {
            throw new IllegalArgumentException(
                    "invalid position for a snapshot chunk: file " + file + ", offset " + offset);
        }
        long number = offset / chunkBytes;
        if (number >= chunkCount(file) || chunk(file, (int) number).length() != bytes.remaining()) {
            throw new IllegalArgumentException("the data is not exactly one snapshot chunk: file " + file + ", offset "
                    + offset + ", " + bytes.remaining() + " bytes");
        }
        if (received.get(file).get((int) number)) {
            return;
        }
        NodeFile target = open(file);
        int length = bytes.remaining();
        int start = bytes.position();
        while (bytes.hasRemaining()) {
            target.write(bytes, offset + bytes.position() - start);
        }
        received.get(file).set((int) number);
        receivedBytes += length;
        unsynced[file] += length;
        if (file >= manifest.files().size() && received.get(file).cardinality() == chunkCount(file)) {
            // A database has too many files to keep them all open.
            target.force(true);
            open[file] = null;
            target.close();
        } else if (unsynced[file] >= NodeFile.SYNC_STEP_BYTES) {
            unsynced[file] = 0;
            target.force(false);
        }
    }

    private NodeFile open(int file) throws IOException {
        NodeFile opened = open[file];
        if (opened == null) {
            Path path;
            if (file < manifest.files().size()) {
                path = pathOf(file);
            } else {
                AttachedFile table = attached.get(file - manifest.files().size());
                inventory.files.createDirectories(CheckpointFile.attachmentOf(pathOf(table.owner())));
                path = table.pathIn(inventory.directory, manifest);
            }
            opened = inventory.files.openForWriting(path);
            open[file] = opened;
        }
        return opened;
    }

    private Path pathOf(int file) {
        return inventory.directory.resolve(manifest.files().get(file).name());
    }

    /**
     * Syncs and verifies all received files, and then publishes the snapshot as a checkpoint of the directory. This
     * method reads every byte and may take a long time.
     *
     * @return the new checkpoint, or the existing checkpoint if the directory already has one at the same index
     * @throws CheckpointDamagedException if a file does not match the manifest; all chunks of that file then count as
     *     missing again
     * @throws IllegalStateException if chunks are missing, or if {@link #abandon} has been called
     */
    public CheckpointManifest commit() throws IOException {
        return commit((in, attachment) -> {
            throw in.damaged("the snapshot must not have a database");
        });
    }

    /** Like {@link #commit()}, for a snapshot that may have a database. A damaged database must be abandoned. */
    public synchronized CheckpointManifest commit(DatabaseCheck check) throws IOException {
        CheckpointManifest existing = committed;
        if (existing != null) {
            return existing;
        }
        checkInProgress();
        if (nextMissing() != null) {
            throw new IllegalStateException(
                    "the snapshot is incomplete: " + receivedBytes + " of " + totalBytes() + " bytes were received");
        }
        for (int file = 0; file < manifest.files().size(); file++) {
            NodeFile written = open(file);
            written.force(true);
            verify(file, written);
            CheckpointFile described = manifest.files().get(file);
            if (described.kind() == CheckpointFile.Kind.DATABASE) {
                Path path = pathOf(file);
                Path attachment = CheckpointFile.attachmentOf(path);
                check.verify(new CheckpointInput(written, path.toString(), inventory.groupId, described), attachment);
                inventory.files.forceDirectory(attachment);
            }
        }
        CheckpointManifest published = inventory.publish(manifest);
        committed = published;
        end(!published.files().equals(manifest.files()));
        return published;
    }

    private void verify(int file, NodeFile written) throws IOException {
        CheckpointFile expected = manifest.files().get(file);
        CRC32C crc = new CRC32C();
        ByteBuffer buffer = ByteBuffer.allocate(VERIFY_BUFFER_BYTES);
        long position = 0;
        while (position < expected.length()) {
            buffer.clear().limit((int) Math.min(buffer.capacity(), expected.length() - position));
            int count = written.read(buffer, position);
            if (count < 0) {
                break;
            }
            crc.update(buffer.array(), 0, count);
            position += count;
        }
        if (position != expected.length() || written.size() != position || (int) crc.getValue() != expected.crc32c()) {
            received.get(file).clear();
            receivedBytes -= expected.length();
            throw new CheckpointDamagedException(
                    inventory.directory.resolve(expected.name()).toString(),
                    0,
                    "the " + position + " received bytes do not match the length and checksum in the manifest");
        }
    }

    /**
     * Aborts the transfer and deletes the received files. Does nothing if the transfer has already been committed or
     * aborted.
     */
    public synchronized void abandon() throws IOException {
        if (!ended) {
            end(true);
        }
    }

    private void end(boolean discard) throws IOException {
        ended = true;
        IOException problem = null;
        for (int i = 0; i < open.length; i++) {
            NodeFile file = open[i];
            open[i] = null;
            try {
                if (file != null) {
                    file.close();
                }
            } catch (IOException e) {
                problem = e;
            }
        }
        if (discard) {
            manifest.files().forEach(file -> inventory.discard(file.name()));
        }
        if (problem != null && discard) {
            throw problem;
        }
    }

    synchronized boolean isEnded() {
        return ended;
    }

    boolean matches(byte[] manifestBytes, List<AttachedFile> files, int bytesPerChunk) {
        return attached.equals(files)
                && chunkBytes == bytesPerChunk
                && Arrays.equals(remoteManifestBytes, manifestBytes);
    }

    private void checkInProgress() {
        if (ended) {
            throw new IllegalStateException("the snapshot transfer has already ended");
        }
    }
}
