package io.elastickv.embedded.internal.backup.file;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.embedded.internal.backup.file.BackupFormat.Header;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a backup to a temporary file next to the target, and renames the file once it is complete and durable. Closing
 * the writer before {@link #commit} deletes the temporary file. Not thread-safe.
 */
public final class BackupWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BackupWriter.class);

    private final NodeFiles files;
    private final Path target;
    private final Path unfinished;
    private final NodeFile file;
    private final BackupEncoder encoder;
    private long position;
    private long synced;
    private boolean done;

    private BackupWriter(NodeFiles files, Path target, Path unfinished, NodeFile file, Header header) {
        this.files = files;
        this.target = target;
        this.unfinished = unfinished;
        this.file = file;
        this.encoder = new BackupEncoder(header);
    }

    /**
     * Starts a new backup file.
     *
     * @throws InvalidRequestException if {@code target} exists
     * @throws java.io.UncheckedIOException if the file cannot be written
     */
    public static BackupWriter create(NodeFiles files, Path target, String clusterId, long takenAtMillis, int shards) {
        SecureRandom random = new SecureRandom();
        byte[] name = new byte[4];
        random.nextBytes(name);
        Header header = new Header(clusterId, takenAtMillis, random.nextLong(), shards);
        // The random name keeps two exports with the same target from writing to the same file.
        Path unfinished = target.resolveSibling(
                target.getFileName() + "." + HexFormat.of().formatHex(name) + ".unfinished");
        return create(files, target.toAbsolutePath(), unfinished.toAbsolutePath(), header);
    }

    /**
     * Like {@link #create(NodeFiles, Path, String, long, int)}, but with a given temporary path and header instead of
     * random ones.
     */
    static BackupWriter create(NodeFiles files, Path target, Path unfinished, Header header) {
        checkAbsent(files, target);
        NodeFile file = null;
        try {
            file = files.openForWriting(unfinished);
            BackupWriter writer = new BackupWriter(files, target, unfinished, file, header);
            writer.write(writer.encoder.header());
            return writer;
        } catch (IOException e) {
            if (file != null) {
                discard(files, unfinished, file);
            }
            throw FileProblems.of("writing", unfinished, e);
        }
    }

    /**
     * Checks that {@code target} does not exist.
     *
     * @throws InvalidRequestException if {@code target} exists
     */
    public static void checkAbsent(NodeFiles files, Path target) {
        boolean exists;
        try {
            exists = files.exists(target);
        } catch (IOException e) {
            throw FileProblems.of("looking for", target, e);
        }
        if (exists) {
            throw ApiMapping.invalid(
                    "file " + target + ": exists already, and a backup never overwrites a file; choose another name");
        }
    }

    /** Appends a block of entries that belong to {@code shard}. */
    public void add(int shard, EntryBlock block) {
        write(encoder.block(shard, block));
    }

    /**
     * Writes the end block, syncs the file and renames it to the target.
     *
     * @param cuts one element per shard, with the counts of the blocks and entries that were {@linkplain #add added}
     */
    public BackupInfo commit(List<ShardCut> cuts) {
        write(encoder.end(cuts));
        try {
            file.force(true);
            file.close();
            checkAbsent(files, target);
            files.move(unfinished, target);
            done = true;
            Path directory = target.getParent();
            if (directory != null) {
                files.forceDirectory(directory);
            }
        } catch (IOException e) {
            throw FileProblems.of(done ? "syncing" : "writing", done ? target : unfinished, e);
        }
        return encoder.info(position);
    }

    private void write(List<ByteBuffer> pieces) {
        try {
            for (ByteBuffer piece : pieces) {
                write(piece);
            }
            if (position - synced >= NodeFile.SYNC_STEP_BYTES) {
                file.force(false);
                synced = position;
            }
        } catch (IOException e) {
            throw FileProblems.of("writing", unfinished, e);
        }
    }

    private void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            position += file.write(bytes, position);
        }
    }

    @Override
    public void close() {
        if (!done) {
            done = true;
            discard(files, unfinished, file);
        }
    }

    private static void discard(NodeFiles files, Path unfinished, NodeFile file) {
        try {
            file.close();
            files.delete(unfinished);
        } catch (IOException e) {
            LOG.warn("the unfinished backup {} could not be deleted", unfinished, e);
        }
    }
}
