package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.DirectoryLock;
import io.elastickv.embedded.internal.files.DirectoryLostException;
import io.elastickv.embedded.internal.files.DiskActivity;
import io.elastickv.embedded.internal.files.FileErrors;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.files.ReserveFile;
import io.elastickv.embedded.internal.files.WaitingFiles;
import io.elastickv.embedded.internal.files.WatchedFiles;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.shared.DirectoryInUseException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a node's data directory that all replication engines share. Thread-safe. The shared part consists of:
 *
 * <ul>
 *   <li>the lock on the directory;
 *   <li>the file {@code node}, which holds the node's identity, and whose first word names the engine that owns the
 *       directory;
 *   <li>the paths of the write-ahead log and the checkpoints.
 * </ul>
 */
public abstract class DataDirectory implements AutoCloseable {

    /** The name of the file with the node's identity. */
    protected static final String IDENTITY = "node";

    /** The name of the directory of the write-ahead log. */
    protected static final String WAL = "wal";

    /** The name of the directory of the checkpoints. */
    protected static final String CHECKPOINTS = "checkpoints";

    /** The advice for a directory that cannot be repaired. */
    protected static final String START_EMPTY = "restore the directory from a backup, or give the node an"
            + " empty directory so that it rejoins as a new member";

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);
    private static final String WRITABLE = "it must be a directory that this process can write to";
    private static final int MAX_IDENTITY_BYTES = 4_096;
    private static final long MIN_PREALLOCATE_BYTES = 64 << 10;
    private static final int PREALLOCATE_DIVISOR = 16;
    private static final Pattern NODE_ID = Pattern.compile("[0-9a-f]{32}");
    private static final Pattern INCARNATION = Pattern.compile("[0-9]{1,18}");

    /** The replication engines that can own a directory. */
    protected enum Engine {
        BUILT_IN("elastickv-node", "the built-in replication engine", "without replication(...)"),
        JGROUPS_RAFT("elastickv-jgroups-raft-node", "the jgroups-raft engine", "with replication(JGroupsRaft...)");

        private final String kind;
        private final String description;
        private final String selection;

        Engine(String kind, String description, String selection) {
            this.kind = kind;
            this.description = description;
            this.selection = selection;
        }
    }

    /** Reads a directory that has just been locked. */
    protected interface Opener<D> {
        /** Returns the open directory, which takes ownership of the lock. */
        D open(DirectoryLock lock) throws IOException;
    }

    private final Path directory;
    private final DirectoryLock lock;
    private final WaitingFiles files;

    /** The log has its own instance, so that the node can tell a stalled log write from a stalled checkpoint write. */
    private final WaitingFiles logFiles;

    private final DiskActivity activity = new DiskActivity();
    private final DiskActivity logActivity;
    private final ReserveFile reserve;
    private final WatchedFiles watchedFiles;
    private final WatchedFiles watchedLogFiles;
    private volatile @Nullable FileStore fileStore;
    private final String nodeId;
    private final long incarnation;

    /**
     * Reads and checks the node's identity file, or creates a new identity if there is no such file. Then saves the
     * identity with a higher incarnation, which is a number that grows with every start of the node.
     *
     * @param format the format version of the engine's file {@code node}
     * @param data the names of the files that hold the node's data. If one of these files exists, the identity file
     *     must exist too
     */
    protected DataDirectory(
            Environment environment,
            Path directory,
            String name,
            DirectoryLock lock,
            Engine engine,
            int format,
            List<String> data)
            throws IOException {
        this.directory = directory;
        this.lock = lock;
        this.logActivity = environment.adapt(DiskActivity.class, new DiskActivity());
        this.reserve = ReserveFile.open(directory, activity);
        Path file = directory.resolve(IDENTITY);
        Identity stored = Files.exists(file)
                ? readIdentity(directory, name, engine, format)
                : newIdentity(environment, directory, data);
        nodeId = stored.nodeId;
        incarnation = Math.max(stored.incarnation + 1, environment.wallMillis());
        String text = CheckedText.seal(engine.kind + " " + format + "\nname=" + name + "\nnodeId=" + nodeId
                + "\nincarnation=" + incarnation + "\n");
        CheckedText.replace(directory, IDENTITY, text);
        lock.mark(file, text);
        NodeFiles guarded = lock.guard(environment.adapt(NodeFiles.class, NodeFiles.system()));
        watchedFiles = new WatchedFiles(guarded, activity, reserve);
        watchedLogFiles = new WatchedFiles(guarded, logActivity, reserve);
        files = new WaitingFiles(watchedFiles, name);
        logFiles = new WaitingFiles(watchedLogFiles, name);
    }

    /**
     * Locks the directory, creating it if necessary, and calls the opener. If that fails, the lock is released.
     *
     * @throws IllegalStateException if the directory is in use, belongs to another engine, or cannot be used
     */
    protected static <D> D lock(Path directory, Engine engine, Opener<D> opener) {
        DirectoryLock lock = null;
        try {
            NodeFiles.system().createDirectories(directory);
            checkEngine(directory, engine); // Even the lock file must not be created in another engine's directory.
            lock = DirectoryLock.tryLock(directory);
            if (lock == null) {
                throw new DirectoryInUseException(directory);
            }
            return opener.open(lock);
        } catch (IOException e) {
            NodeDisk.closeQuietly(lock);
            throw new IllegalStateException(
                    "dataDirectory = " + directory + ": cannot be used ("
                            + (e instanceof AccessDeniedException ? "no permission" : e.toString())
                            + "); "
                            + (e instanceof AccessDeniedException
                                    ? WRITABLE
                                    : FileErrors.advice(e).orElse(WRITABLE)),
                    e);
        } catch (RuntimeException | Error e) {
            NodeDisk.closeQuietly(lock);
            throw e;
        }
    }

    /** Returns whether a node of either engine has used the directory, even if its identity file is lost. */
    public static boolean hasNode(Path directory) {
        return Stream.of(IDENTITY, WAL, CHECKPOINTS).map(directory::resolve).anyMatch(Files::exists);
    }

    /** Returns whether the directory has a readable identity file, of either engine, that names the given node. */
    public static boolean belongsTo(Path directory, String nodeName) {
        Path file = directory.resolve(IDENTITY);
        try {
            for (Engine engine : Engine.values()) {
                if (Files.isRegularFile(file)
                        && Files.size(file) <= MAX_IDENTITY_BYTES
                        && CheckedText.hasKind(file, engine.kind)) {
                    return Files.readAllLines(file).contains("name=" + nodeName);
                }
            }
        } catch (IOException e) {
            LOG.debug("Cannot read {}.", file, e);
        }
        return false;
    }

    private static void checkEngine(Path directory, Engine engine) throws IOException {
        Path file = directory.resolve(IDENTITY);
        for (Engine other : Engine.values()) {
            if (other != engine && Files.exists(file) && CheckedText.hasKind(file, other.kind)) {
                throw new IllegalStateException("dataDirectory = " + directory + ": was written by "
                        + other.description + ", but this node uses " + engine.description + ". Start the node "
                        + other.selection + ", or give it an empty directory. To move the data to another engine,"
                        + " write a backup and restore it into a new cluster");
            }
        }
    }

    private record Identity(String nodeId, long incarnation) {}

    private static Identity readIdentity(Path directory, String nodeName, Engine engine, int format)
            throws IOException {
        Path file = directory.resolve(IDENTITY);
        Map<String, String> fields = CheckedText.fields(CheckedText.read(file, engine.kind, format, START_EMPTY));
        String name = fields.get("name");
        String id = fields.get("nodeId");
        String count = fields.get("incarnation");
        if (name == null
                || id == null
                || !NODE_ID.matcher(id).matches()
                || count == null
                || !INCARNATION.matcher(count).matches()) {
            throw new IllegalStateException(
                    "file " + file + ": lacks a valid name, nodeId or incarnation; " + START_EMPTY);
        }
        if (!name.equals(nodeName)) {
            throw new IllegalStateException("dataDirectory = " + directory + ": belongs to node " + name
                    + ", this node is named " + nodeName + "; correct the name or the directory");
        }
        return new Identity(id, Long.parseLong(count));
    }

    private static Identity newIdentity(Environment environment, Path directory, List<String> data) {
        if (data.stream().map(directory::resolve).anyMatch(Files::exists)) {
            throw new IllegalStateException("dataDirectory = " + directory + ": the directory has data but no file '"
                    + IDENTITY + "'; restore that file, or give the node an empty directory");
        }
        return new Identity(environment.randomHex(16), 0);
    }

    /** Returns whether the data directory has at least one segment file of a write-ahead log. */
    protected static boolean hasLog(Path directory) throws IOException {
        Path wal = directory.resolve(WAL);
        if (!Files.isDirectory(wal)) {
            return false;
        }
        try (Stream<Path> files = Files.list(wal)) {
            return files.anyMatch(file -> file.toString().endsWith(".wal"));
        }
    }

    /**
     * Returns the cluster version that the directory requires.
     *
     * @throws IllegalStateException if this library does not support that version
     */
    protected static int readVersion(Path directory) throws IOException {
        return VersionFile.check(directory);
    }

    /** Records durably that the directory requires the given cluster version. */
    protected void saveVersion(int version) {
        save(VersionFile.FILE, VersionFile.text(version));
    }

    /** Returns the path of the directory. */
    public Path path() {
        return directory;
    }

    /** Returns the free disk space in bytes, or {@link Long#MAX_VALUE} if it cannot be determined. */
    public long freeBytes() {
        try {
            FileStore known = fileStore;
            if (known == null) {
                known = Files.getFileStore(directory); // This call parses the table of mounted file systems.
                fileStore = known;
            }
            return known.getUsableSpace();
        } catch (IOException e) {
            return Long.MAX_VALUE;
        }
    }

    /** Returns file operations that work only while this node owns the directory; see {@link DirectoryLock}. */
    public NodeFiles files() {
        return files;
    }

    /**
     * Sets whether a file operation waits when the process has run out of file descriptors, and whether the log waits
     * on a full disk. Waiting is enabled only while the node runs, because starting or closing the node must not hang.
     * From the first call on, a part of the reserve is kept for the next start.
     */
    public void waitForDescriptors(boolean wait) {
        files.setEnabled(wait);
        logFiles.setEnabled(wait);
        watchedFiles.keep(ReserveFile.LEAST_BYTES);
        watchedLogFiles.keep(ReserveFile.RESTART_BYTES);
        watchedLogFiles.waitForSpace(wait);
    }

    /** Returns the options for this directory's log, which preallocates less on a nearly full disk. */
    public final NodeLogOptions logOptions(String nodeName) {
        long step = Math.max(MIN_PREALLOCATE_BYTES, reserve.freeBytes() / PREALLOCATE_DIVISOR);
        return NodeLogOptions.of(wal(), nodeName).withFiles(logFiles).withPreallocateBytes((int)
                Math.min(step, NodeLogOptions.DEFAULT_PREALLOCATE_BYTES));
    }

    /** Returns the file that holds back disk space for this node. */
    public ReserveFile reserve() {
        return reserve;
    }

    /** Returns the directory that contains the checkpoints of all groups. */
    public Path allCheckpoints() {
        return directory.resolve(CHECKPOINTS);
    }

    /** Returns the modifications of the log. */
    DiskActivity logActivity() {
        return logActivity;
    }

    /** Returns the modifications of all other files. */
    DiskActivity activity() {
        return activity;
    }

    boolean isWaitingForSpace() {
        return watchedLogFiles.isWaitingForSpace();
    }

    /** Sets the listener that is called when operations begin to wait for a descriptor. The listener must not block. */
    public void onDescriptorShortage(Runnable listener) {
        files.onShortage(listener);
        logFiles.onShortage(listener);
    }

    /** Returns whether any operation in this directory is waiting for a free file descriptor. */
    public boolean isWaitingForDescriptor() {
        return files.isWaitingForDescriptor() || logFiles.isWaitingForDescriptor();
    }

    /**
     * Renews the directory lock and checks that this node still owns the directory. Call this method periodically.
     *
     * @return the reason why ownership was lost, or null if no loss was detected
     */
    public @Nullable String renewLock() {
        try {
            lock.renew();
            lock.check();
            return null;
        } catch (DirectoryLostException e) {
            return e.getMessage();
        } catch (IOException e) {
            LOG.warn("dataDirectory = {}: could not renew the directory lock: {}", directory, e.toString());
            return null;
        }
    }

    /** Returns the random ID that the directory received when it was created, as 32 hexadecimal digits. */
    public String nodeId() {
        return nodeId;
    }

    /** Returns a number that increases every time the directory is opened. */
    public long incarnation() {
        return incarnation;
    }

    /** Returns the directory of the write-ahead log. */
    public Path wal() {
        return directory.resolve(WAL);
    }

    /** Returns the directory of the checkpoints of group {@code groupId}. */
    public Path checkpoints(int groupId) {
        return directory.resolve(CHECKPOINTS).resolve(Integer.toString(groupId));
    }

    /**
     * Returns the message for a file that could not be read. The message ends with advice for the specific error if
     * there is any, and otherwise with {@code adviceIfDamaged}.
     */
    protected static String unreadable(Path file, Exception error, String adviceIfDamaged) {
        return "file " + file + ": " + error.getMessage() + "; "
                + FileErrors.advice(error).orElse(adviceIfDamaged);
    }

    /** Replaces a file atomically and durably. */
    protected void save(String file, String text) {
        try {
            CheckedText.replace(files, directory, file, text);
        } catch (IOException e) {
            String advice = FileErrors.advice(e).map(step -> ". " + step).orElse("");
            throw new UncheckedIOException("file " + directory.resolve(file) + ": cannot be written" + advice, e);
        }
    }

    @Override
    public void close() {
        try {
            lock.close();
        } catch (IOException e) {
            throw new UncheckedIOException("dataDirectory = " + directory + ": cannot be unlocked", e);
        }
    }
}
