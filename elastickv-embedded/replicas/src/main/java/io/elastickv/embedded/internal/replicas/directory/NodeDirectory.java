package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.DirectoryLock;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory of a node of the built-in engine, locked against any second node in this or another process. The
 * directory contains:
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
public final class NodeDirectory extends DataDirectory implements ReplicaRecords {

    private static final Logger LOG = LoggerFactory.getLogger(NodeDirectory.class);
    private static final String LAYOUT = "layout";
    /**
     * The name of a file that records which cluster the node has left. The file exists until that cluster's data has
     * been moved to a subdirectory.
     */
    private static final String LEAVING = "leaving";

    private static final String LEAVING_KIND = "elastickv-leaving";
    /** The name prefix of the subdirectories that hold the data of clusters that the node has left. */
    private static final String LEFT = "left-";

    /** The name of an empty file that marks a directory whose replicas follow the rule for two voters (ADR 0082). */
    private static final String ARBITRATED = "arbitrated";

    private static final int VERSION = 2;

    /**
     * What a directory says about its node.
     *
     * @param layout the stored layout, or null if the node has never been in a cluster
     */
    public record Stored(
            String name, String nodeId, @Nullable ClusterLayout layout) {}

    private final Path directory;
    private final String name;
    private final boolean arbitrated;
    private int savedVersion;
    private int replicasFormat = HeldReplicas.VERSION;
    private @Nullable HeldReplicas lastSaved;

    private NodeDirectory(Environment environment, Path directory, String name, DirectoryLock lock, int version)
            throws IOException {
        super(environment, directory, name, lock, Engine.BUILT_IN, VERSION, List.of(WAL, LAYOUT, HeldReplicas.FILE));
        this.directory = directory;
        this.name = name;
        this.savedVersion = version;
        this.arbitrated = arbitratesPairs(directory);
    }

    /**
     * Opens and locks the directory, creating it if necessary.
     *
     * @throws IllegalStateException if the directory is in use, contains another node's data, or cannot be used; the
     *     message says what to do
     */
    public static NodeDirectory open(Environment environment, Path directory, String nodeName) {
        return lock(directory, Engine.BUILT_IN, lock -> {
            moveLeftClusterAside(directory);
            NodeDirectory opened = new NodeDirectory(environment, directory, nodeName, lock, readVersion(directory));
            checkLog(directory);
            return opened;
        });
    }

    /** Returns whether the directory's node has been part of a cluster. */
    public static boolean hasCluster(Path directory) {
        return Files.exists(directory.resolve(LAYOUT));
    }

    /** Reads a directory that is not open. Returns null if it has no readable identity of this engine. */
    public static @Nullable Stored peek(Path directory) {
        try {
            Map<String, String> fields = CheckedText.fields(
                    CheckedText.read(directory.resolve(IDENTITY), "elastickv-node", VERSION, START_EMPTY));
            return new Stored(
                    fields.getOrDefault("name", ""),
                    fields.getOrDefault("nodeId", ""),
                    hasCluster(directory) ? ClusterLayout.ofText(Files.readString(directory.resolve(LAYOUT))) : null);
        } catch (IOException | IllegalArgumentException | IllegalStateException e) {
            LOG.debug("Cannot read the node in {}.", directory, e);
            return null;
        }
    }

    /** Returns the names of a node's files, in an order in which a deletion can be interrupted and repeated. */
    public static List<String> contents() {
        return List.of(
                "export",
                ToolArguments.FILE,
                CHECKPOINTS,
                WAL,
                HeldReplicas.FILE,
                CatalogFile.FILE,
                VersionFile.FILE,
                LeaseMark.FILE,
                WaitMark.FILE,
                DismissalMark.FILE,
                LAYOUT,
                IDENTITY,
                ARBITRATED);
    }

    /** Makes the replicas of a directory follow the rule for two voters. No node may have used the directory yet. */
    public static void arbitratePairs(Path directory) throws IOException {
        NodeFiles.system().createDirectories(directory);
        CheckedText.replace(directory, ARBITRATED, "");
    }

    /** Undoes {@link #arbitratePairs} in a directory that no node has used. */
    public static void forgetArbitration(Path directory) {
        try {
            Files.deleteIfExists(directory.resolve(ARBITRATED));
        } catch (IOException e) {
            LOG.debug("Cannot clean {}.", directory, e);
        }
    }

    /** Returns whether the replicas of a directory follow the rule for two voters. */
    public static boolean arbitratesPairs(Path directory) {
        return Files.exists(directory.resolve(ARBITRATED));
    }

    /** Returns whether this directory's replicas follow the rule for two voters. */
    public boolean arbitratesPairs() {
        return arbitrated;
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
        Path wal = directory.resolve(WAL);
        if (Files.exists(directory.resolve(HeldReplicas.FILE)) && !hasLog(directory)) {
            throw new IllegalStateException("dataDirectory = " + directory
                    + ": holds replicas, but their write-ahead log in "
                    + wal + " is gone; restore the log, or give the node an empty directory"
                    + " so that it rejoins as a new"
                    + " member");
        }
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
                    + (layout.initialMember(name) != null || layout.roster() != null
                            ? " because the node was drained or abandoned; to"
                                    + " join again, give the node an empty directory"
                            : ""));
        }
        if (!layout.knows(name, nodeId())) {
            throw new IllegalStateException(
                    "file " + file + ": lists only other directories for node " + name + ", not this directory "
                            + nodeId() + "; files of several directories have been mixed: " + START_EMPTY);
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
            if (!files().exists(file)) {
                return null;
            }
            replicas = HeldReplicas.ofLines(CheckedText.read(
                    files(),
                    file,
                    HeldReplicas.KIND,
                    HeldReplicas.OLDEST_VERSION,
                    HeldReplicas.NEWEST_VERSION,
                    START_EMPTY));
            if (CheckedText.startsWith(files(), file, HeldReplicas.KIND + " " + HeldReplicas.NEWEST_VERSION)) {
                replicasFormat = HeldReplicas.NEWEST_VERSION;
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalStateException(unreadable(file, e, START_EMPTY), e);
        }
        if (!replicas.nodeId().equals(nodeId()) || !replicas.clusterId().equals(layout.clusterIdText())) {
            throw new IllegalStateException(
                    "file " + file + ": belongs to directory " + replicas.nodeId() + " in cluster "
                            + replicas.clusterId() + ", but this is directory " + nodeId() + " in cluster "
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
     * Records that the directory requires the given cluster version. An Elastickv release that does not support the
     * version then rejects the directory with a helpful message. Without the record, the older release would fail at
     * the first unknown command in the log, and would report only the command's type number.
     */
    public synchronized void requireVersion(int version) {
        try {
            if (version > savedVersion) {
                saveVersion(version);
                savedVersion = version;
            }
            // Above cluster version 1, the log may contain commands that release 0.0.1 does not know,
            // so that release must not open this directory. Saving the required cluster version is not enough, because
            // that release never reads it. So also rewrite the file that lists the node's replicas, with a format
            // number that release 0.0.1 rejects.
            if (version > ClusterVersion.FIRST && replicasFormat != HeldReplicas.NEWEST_VERSION && lastSaved != null) {
                save(HeldReplicas.FILE, lastSaved.toText(HeldReplicas.NEWEST_VERSION));
                replicasFormat = HeldReplicas.NEWEST_VERSION;
            }
        } catch (UncheckedIOException e) {
            LOG.debug("dataDirectory = {}: could not record the cluster version; retrying later", directory, e);
        }
    }
}
