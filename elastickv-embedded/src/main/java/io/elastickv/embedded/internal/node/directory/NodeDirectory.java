package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.files.DirectoryLock;
import io.elastickv.embedded.internal.files.DirectoryLostException;
import io.elastickv.embedded.internal.files.FileErrors;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.files.WaitingFiles;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's data directory, locked against any second node in this or another process. The directory contains:
 *
 * <ul>
 *   <li>{@code node}, with the node's identity
 *   <li>{@code layout}, with the cluster's layout once the cluster has formed
 *   <li>{@code replicas}, with the replicas that the node holds
 *   <li>{@code wal/}, with the write-ahead log
 *   <li>{@code checkpoints/}, with the checkpoints
 * </ul>
 *
 * <p>The text files {@code node}, {@code layout} and {@code replicas} are replaced atomically and durably, and they
 * must agree on the IDs of the node and the cluster. Thread-safe, except that two threads must not write the same file
 * concurrently.
 */
public final class NodeDirectory implements AutoCloseable, ReplicaRecords {

    private static final Logger LOG = LoggerFactory.getLogger(NodeDirectory.class);
    private static final String IDENTITY = "node";
    private static final String LAYOUT = "layout";
    private static final String WAL = "wal";
    private static final String CHECKPOINTS = "checkpoints";
    /**
     * The file that names a cluster that the node has left. It exists until that cluster's data has been moved aside.
     */
    private static final String LEAVING = "leaving";

    private static final String LEAVING_KIND = "elastickv-leaving";
    /** The name prefix of the subdirectories that hold the data of clusters that the node has left. */
    private static final String LEFT = "left-";

    private static final String KIND = "elastickv-node";
    private static final int VERSION = 2;
    private static final String WRITABLE = "it must be a directory that this process can write to";
    private static final String START_EMPTY = "restore the directory from a backup, or give the node an"
            + " empty directory so that it rejoins as a new member";
    private static final Pattern NODE_ID = Pattern.compile("[0-9a-f]{32}");
    private static final Pattern INCARNATION = Pattern.compile("[0-9]{1,18}");

    private final Path directory;
    private final String name;
    private final DirectoryLock lock;
    private final WaitingFiles files;
    private final WaitingFiles logFiles;
    private final String nodeId;
    private final long incarnation;
    private int savedVersion;
    private int replicasFormat = HeldReplicas.VERSION;
    private @Nullable HeldReplicas lastSaved;

    private NodeDirectory(Path directory, String name, DirectoryLock lock, Identity identity, int version) {
        this.directory = directory;
        this.name = name;
        this.lock = lock;
        this.files = new WaitingFiles(lock.guard(NodeFiles.system()), name);
        this.logFiles = new WaitingFiles(lock.guard(NodeFiles.system()), name);
        this.nodeId = identity.nodeId;
        this.incarnation = identity.incarnation;
        this.savedVersion = version;
    }

    /**
     * Opens and locks the directory, creating it if necessary.
     *
     * @throws IllegalStateException if the directory is in use, contains another node's data, or cannot be used; the
     *     message says what to do
     */
    public static NodeDirectory open(Path directory, String nodeName) {
        DirectoryLock lock = null;
        try {
            NodeFiles.system().createDirectories(directory);
            lock = DirectoryLock.tryLock(directory);
            if (lock == null) {
                throw new IllegalStateException("dataDirectory = " + directory
                        + ": in use by another node; stop that one or give this node a directory of its own");
            }
            moveLeftClusterAside(directory);
            int version = VersionFile.check(directory);
            Identity identity = loadIdentity(directory, nodeName);
            lock.mark(directory.resolve(IDENTITY), identity.text);
            checkLog(directory);
            return new NodeDirectory(directory, nodeName, lock, identity, version);
        } catch (IOException e) {
            closeQuietly(lock);
            throw new IllegalStateException(
                    "dataDirectory = " + directory + ": cannot be used ("
                            + (e instanceof AccessDeniedException ? "no permission" : e.toString())
                            + "); "
                            + (e instanceof AccessDeniedException
                                    ? WRITABLE
                                    : FileErrors.advice(e).orElse(WRITABLE)),
                    e);
        } catch (RuntimeException e) {
            closeQuietly(lock);
            throw e;
        }
    }

    /** Returns whether the directory's node has been part of a cluster. */
    public static boolean hasCluster(Path directory) {
        return Files.exists(directory.resolve(LAYOUT));
    }

    /** Moves the data of a cluster that the node has left into a subdirectory. After a crash, completes the move. */
    private static void moveLeftClusterAside(Path directory) throws IOException {
        Path leaving = directory.resolve(LEAVING);
        if (!Files.exists(leaving)) {
            return;
        }
        String cluster = CheckedText.read(leaving, LEAVING_KIND, 1, "delete it").get(0);
        Path aside = directory.resolve(LEFT + cluster.substring(cluster.indexOf('=') + 1));
        NodeFiles files = NodeFiles.system();
        files.createDirectories(aside);
        for (String name :
                List.of(IDENTITY, LAYOUT, HeldReplicas.FILE, CatalogFile.FILE, VersionFile.FILE, WAL, CHECKPOINTS)) {
            if (Files.exists(directory.resolve(name))) {
                files.move(directory.resolve(name), aside.resolve(name));
            }
        }
        files.forceDirectory(aside);
        files.forceDirectory(directory);
        files.delete(leaving);
        LOG.warn(
                "dataDirectory = {}: the node has left its cluster, and that cluster's data was moved to {}",
                directory,
                aside);
    }

    /**
     * Rejects a directory that has replicas but no write-ahead log. The log stores the replicas' votes, so without it a
     * replica could vote twice in one term.
     */
    private static void checkLog(Path directory) throws IOException {
        if (!Files.exists(directory.resolve(HeldReplicas.FILE))) {
            return;
        }
        Path wal = directory.resolve(WAL);
        boolean hasLog = false;
        if (Files.isDirectory(wal)) {
            try (Stream<Path> files = Files.list(wal)) {
                hasLog = files.anyMatch(file -> file.toString().endsWith(".wal"));
            }
        }
        if (!hasLog) {
            throw new IllegalStateException("dataDirectory = " + directory
                    + ": holds replicas, but their write-ahead log in "
                    + wal + " is gone; restore the log, or give the node an empty directory"
                    + " so that it rejoins as a new"
                    + " member");
        }
    }

    private record Identity(String nodeId, long incarnation, String text) {}

    private static Identity loadIdentity(Path directory, String nodeName) throws IOException {
        Path file = directory.resolve(IDENTITY);
        String nodeId;
        long incarnation = 0;
        if (Files.exists(file)) {
            Map<String, String> fields = new HashMap<>();
            for (String line : CheckedText.read(file, KIND, VERSION, START_EMPTY)) {
                int equals = line.indexOf('=');
                if (equals > 0) {
                    fields.put(line.substring(0, equals), line.substring(equals + 1));
                }
            }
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
            nodeId = id;
            incarnation = Long.parseLong(count);
        } else {
            if (Files.exists(directory.resolve(WAL))
                    || Files.exists(directory.resolve(LAYOUT))
                    || Files.exists(directory.resolve(HeldReplicas.FILE))) {
                throw new IllegalStateException(
                        "dataDirectory = " + directory + ": the directory has data but no file '" + IDENTITY
                                + "'; restore that file, or give the node an empty directory");
            }
            byte[] random = new byte[16];
            new SecureRandom().nextBytes(random);
            nodeId = HexFormat.of().formatHex(random);
        }
        incarnation = Math.max(incarnation + 1, System.currentTimeMillis());
        String text = CheckedText.seal(KIND + " " + VERSION + "\nname=" + nodeName + "\nnodeId=" + nodeId
                + "\nincarnation=" + incarnation + "\n");
        CheckedText.replace(directory, IDENTITY, text);
        return new Identity(nodeId, incarnation, text);
    }

    @Override
    public Path path() {
        return directory;
    }

    /** Returns the free disk space in bytes, or {@link Long#MAX_VALUE} if it cannot be determined. */
    public long freeBytes() {
        try {
            return Files.getFileStore(directory).getUsableSpace();
        } catch (IOException e) {
            return Long.MAX_VALUE;
        }
    }

    /** Returns file operations that work only while this node owns the directory; see {@link DirectoryLock}. */
    public NodeFiles files() {
        return files;
    }

    /**
     * Returns file operations like those of {@link #files()}, for use by the write-ahead log only. The log has its own
     * instance so that a stalled log write can be distinguished from a stalled checkpoint write.
     */
    NodeFiles logFiles() {
        return logFiles;
    }

    /**
     * Sets whether a file operation waits when the process has run out of file descriptors. Waiting is enabled only
     * while the node runs, because starting or closing the node must not hang.
     */
    public void waitForDescriptors(boolean wait) {
        files.setEnabled(wait);
        logFiles.setEnabled(wait);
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

    @Override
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
     * Returns the stored layout, or null if the cluster has not formed.
     *
     * @throws IllegalStateException if the file is damaged or comes from another node's directory
     */
    public @Nullable ClusterLayout layout() {
        Path file = directory.resolve(LAYOUT);
        ClusterLayout layout;
        try {
            if (!Files.exists(file)) {
                return null;
            }
            layout = ClusterLayout.ofText(Files.readString(file));
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalStateException(unreadable(file, e, "copy it from another member of the cluster"), e);
        }
        if (layout.member(name).isEmpty()) {
            throw new IllegalStateException("dataDirectory = " + directory + ": its cluster has no member named " + name
                    + (layout.initialMembers().stream()
                                            .anyMatch(member -> member.name().equals(name))
                                    || layout.roster() != null
                            ? " because the node was drained or abandoned; to"
                                    + " join again, give the node an empty directory"
                            : ""));
        }
        if (!layout.knows(name, nodeId)) {
            throw new IllegalStateException(
                    "file " + file + ": lists only other directories for node " + name + ", not this directory "
                            + nodeId + "; files of several directories have been mixed: " + START_EMPTY);
        }
        return layout;
    }

    /** Stores the layout durably. */
    public void saveLayout(ClusterLayout layout) {
        save(LAYOUT, layout.toText());
    }

    /**
     * Records that the node leaves this cluster. The next start moves the cluster's data aside and begins without a
     * cluster.
     */
    public void leave(ClusterLayout layout) {
        save(LEAVING, CheckedText.seal(LEAVING_KIND + " 1\ncluster=" + layout.clusterIdText() + "\n"));
    }

    /** Returns whether the node has left this cluster; see {@link #leave}. */
    public boolean hasLeft(ClusterLayout layout) {
        return Files.exists(leftBehind(layout));
    }

    /** Returns the ids of the clusters that the node has left. */
    public List<String> leftClusters() {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString())
                    .filter(entry -> entry.startsWith(LEFT))
                    .map(entry -> entry.substring(LEFT.length()))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("dataDirectory = " + directory + ": cannot be listed", e);
        }
    }

    /** Returns the subdirectory to which a cluster's data is moved after the node has left that cluster. */
    public Path leftBehind(ClusterLayout layout) {
        return directory.resolve(LEFT + layout.clusterIdText());
    }

    /**
     * Returns the replicas that the directory holds in the cluster of {@code layout}, or null if it has never held any.
     *
     * @throws IllegalStateException if the file is damaged or belongs to another directory or cluster
     */
    @Override
    public synchronized @Nullable HeldReplicas replicas(ClusterLayout layout) {
        Path file = directory.resolve(HeldReplicas.FILE);
        HeldReplicas replicas;
        try {
            if (!Files.exists(file)) {
                return null;
            }
            replicas = HeldReplicas.ofLines(CheckedText.read(
                    file, HeldReplicas.KIND, HeldReplicas.OLDEST_VERSION, HeldReplicas.NEWEST_VERSION, START_EMPTY));
            if (Files.readString(file).startsWith(HeldReplicas.KIND + " " + HeldReplicas.NEWEST_VERSION)) {
                replicasFormat = HeldReplicas.NEWEST_VERSION;
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalStateException(unreadable(file, e, START_EMPTY), e);
        }
        if (!replicas.nodeId().equals(nodeId) || !replicas.clusterId().equals(layout.clusterIdText())) {
            throw new IllegalStateException(
                    "file " + file + ": belongs to directory " + replicas.nodeId() + " in cluster "
                            + replicas.clusterId() + ", but this is directory " + nodeId + " in cluster "
                            + layout.clusterIdText()
                            + "; files of several directories have been mixed: " + START_EMPTY);
        }
        lastSaved = replicas;
        return replicas;
    }

    @Override
    public synchronized void saveReplicas(HeldReplicas replicas) {
        save(HeldReplicas.FILE, replicas.toText(replicasFormat));
        lastSaved = replicas;
    }

    /** Returns the highest cluster version that has been active while this directory was in use. */
    public synchronized int requiredVersion() {
        return savedVersion;
    }

    /**
     * Records that the directory requires the given cluster version. A release of Elastickv that does not support that
     * version then rejects the directory with a helpful message. Without this record, such a release would fail at the
     * first unknown command in the log, and report only the number of the command's type.
     */
    public synchronized void requireVersion(int version) {
        try {
            if (version > savedVersion) {
                save(VersionFile.FILE, VersionFile.text(version));
                savedVersion = version;
            }
            // The first release must also reject this directory. That release ignores the version file, but it does
            // check the format of the replicas file, so save the replicas file in a newer format.
            if (version > ClusterVersion.FIRST && replicasFormat != HeldReplicas.NEWEST_VERSION && lastSaved != null) {
                save(HeldReplicas.FILE, lastSaved.toText(HeldReplicas.NEWEST_VERSION));
                replicasFormat = HeldReplicas.NEWEST_VERSION;
            }
        } catch (UncheckedIOException e) {
            LOG.debug(
                    "dataDirectory = {}: could not record the cluster"
                            + " version; retrying at the next catalog change",
                    directory,
                    e);
        }
    }

    /**
     * Returns the message for a file that could not be read. The message ends with advice for the specific error if
     * there is any, and otherwise with {@code adviceIfDamaged}.
     */
    private static String unreadable(Path file, Exception error, String adviceIfDamaged) {
        return "file " + file + ": " + error.getMessage() + "; "
                + FileErrors.advice(error).orElse(adviceIfDamaged);
    }

    private void save(String file, String text) {
        try {
            CheckedText.replace(files, directory, file, text);
        } catch (IOException e) {
            throw new UncheckedIOException("file " + directory.resolve(file) + ": cannot be written", e);
        }
    }

    private static void closeQuietly(@Nullable DirectoryLock lock) {
        if (lock != null) {
            try {
                lock.close();
            } catch (IOException e) {
                // The caller throws the original exception, which is more informative.
            }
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
