package io.elastickv.jgroupsraft.internal.log;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.DirectoryLock;
import io.elastickv.embedded.internal.raft.log.LogException;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * The locked data directory of a node that replicates through jgroups-raft, together with its open log. The directory
 * contains:
 *
 * <ul>
 *   <li>{@code node}, with the engine, the format version and the node's identity
 *   <li>{@code version}, with the cluster version
 *   <li>{@code storage}, with the ID of the log
 *   <li>{@code wal/}, with the log
 *   <li>{@code checkpoints/0/}, with the checkpoints
 * </ul>
 *
 * <p>The names {@code node} and {@code wal} are deliberately the same as in the built-in engine's directory. An older
 * release that does not know the jgroups-raft engine thus finds a {@code node} file that it cannot read, and refuses to
 * start. With other names, that release would start a new, empty cluster.
 *
 * <p>The cluster ID and the members are replicated state, so they are stored in the log and in the checkpoints.
 *
 * <p>This class is thread-safe.
 */
public final class EngineDirectory extends DataDirectory {

    /** The cluster version of release 0.2.0, which introduced this engine. */
    public static final int FIRST_VERSION = ClusterVersion.THIRD;

    private static final int FORMAT = 1;
    private static final String STORAGE = "storage";
    private static final String STORAGE_KIND = "elastickv-jgroups-raft-storage";

    private final SyncedLog log;
    private final long storageId;
    private volatile int requiredVersion;

    private EngineDirectory(Path directory, String name, DirectoryLock lock, int version, long segmentBytes)
            throws IOException {
        super(
                Environment.SYSTEM,
                directory,
                name,
                lock,
                Engine.JGROUPS_RAFT,
                FORMAT,
                List.of(WAL, CHECKPOINTS, STORAGE));
        long stored = readStorageId();
        if ((stored != 0 || Files.exists(directory.resolve(CHECKPOINTS))) && !hasLog(directory)) {
            throw new IllegalStateException(
                    "dataDirectory = " + directory + ": the Raft log in " + wal() + " is gone; " + START_EMPTY);
        }
        requiredVersion = version;
        requireVersion(FIRST_VERSION);
        log = SyncedLog.open(logOptions(name).withSegmentBytes(segmentBytes));
        try {
            storageId = stored != 0 ? stored : createStorageId();
        } catch (RuntimeException | Error e) {
            log.close();
            throw e;
        }
    }

    /**
     * Locks the directory and opens its log, creating both if necessary.
     *
     * @param segmentBytes the size of each segment file of the log
     * @throws IllegalStateException if the directory cannot be used, for example because it is in use or damaged. Also
     *     thrown if the directory belongs to another node or to another engine. The message says what to do.
     */
    public static EngineDirectory open(Path directory, String nodeName, long segmentBytes) {
        return lock(directory, Engine.JGROUPS_RAFT, lock -> {
            try {
                return new EngineDirectory(directory, nodeName, lock, readVersion(directory), segmentBytes);
            } catch (LogException e) {
                // The API promises a single exception type for every problem with the directory.
                throw new IllegalStateException(e.getMessage(), e);
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        });
    }

    /** Returns the stored ID, or 0 if the first start of this directory has not been completed. */
    private long readStorageId() throws IOException {
        Path file = path().resolve(STORAGE);
        if (!Files.exists(file)) {
            return 0;
        }
        Map<String, String> fields = CheckedText.fields(CheckedText.read(file, STORAGE_KIND, FORMAT, START_EMPTY));
        if (!nodeId().equals(fields.get("nodeId"))) {
            throw new IllegalStateException("file " + file
                    + ": belongs to another directory; files of several directories have been mixed: " + START_EMPTY);
        }
        String id = fields.getOrDefault("storageId", "");
        if (!id.matches("[0-9a-f]{16}")) {
            throw new IllegalStateException("file " + file + ": lacks a valid storageId; " + START_EMPTY);
        }
        return HexFormat.fromHexDigitsToLong(id);
    }

    /**
     * Creates and stores a new ID for this directory. The ID is always stored after the log has been created. If a
     * later start finds the ID but no log, the log must therefore have been lost.
     */
    private long createStorageId() {
        if (log.currentTerm() > 0) {
            throw new IllegalStateException("dataDirectory = " + path() + ": the directory has data but no file '"
                    + STORAGE + "'; restore that file, or give the node an empty directory");
        }
        long id = new SecureRandom().nextLong(1, Long.MAX_VALUE);
        save(
                STORAGE,
                CheckedText.seal(STORAGE_KIND + " " + FORMAT + "\nnodeId=" + nodeId() + "\nstorageId="
                        + HexFormat.of().toHexDigits(id) + "\n"));
        return id;
    }

    /**
     * Returns a random, positive number that identifies this directory's log. A member that has lost its log returns
     * with a different number, which is how the other members notice the loss.
     */
    public long storageId() {
        return storageId;
    }

    /** Returns the cluster version that a release must support to open this directory. */
    public int requiredVersion() {
        return requiredVersion;
    }

    /**
     * Records durably that the cluster has activated a version. A version below {@link #requiredVersion} is ignored.
     * Must not be called concurrently.
     *
     * @throws UncheckedIOException if the file cannot be written
     */
    public void requireVersion(int version) {
        if (version > requiredVersion) {
            saveVersion(version);
            requiredVersion = version;
        }
    }

    /** Returns the open log, which is closed together with this directory. */
    public SyncedLog log() {
        return log;
    }

    /** Returns the directory of the checkpoints. */
    public Path checkpoints() {
        return checkpoints(Records.GROUP);
    }

    /** Closes the log and unlocks the directory. Idempotent. */
    @Override
    public void close() {
        try {
            log.close();
        } finally {
            super.close();
        }
    }
}
