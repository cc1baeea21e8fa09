package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.DirectoryLock;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.replicas.directory.DismissalMark;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the data directory of a disposable node. A directory that a crash has left behind is used again if its
 * cluster still counts on it, and is emptied if its cluster has continued without it.
 */
public final class InstanceDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(InstanceDirectory.class);
    private static final String PREFIX = "elastickv-instance-";

    /** The longest time that a starting node is assumed to need from creating its directory to locking it. */
    private static final Duration LONGEST_START = Duration.ofHours(1);

    private final @Nullable MeetingStore place;
    private final Environment environment;

    /** Whether to wait for the meeting place. A configured directory can be used without an answer. */
    private boolean patient;

    private boolean asked;
    private @Nullable IOException unavailable;
    private @Nullable ClusterRecord record;

    private InstanceDirectory(Environment environment, @Nullable MeetingStore place) {
        this.environment = environment;
        this.place = place;
    }

    /**
     * Returns the directory to start with.
     *
     * @param configured the configured directory, or null for a temporary directory
     * @param name the configured name, or null
     * @throws IllegalStateException if the directory cannot be used
     */
    public static Path choose(
            NodeEnvironment environment,
            @Nullable Path configured,
            @Nullable String name,
            @Nullable MeetingStore place) {
        InstanceDirectory choice = new InstanceDirectory(environment, place);
        try {
            Path directory = configured == null
                    ? choice.temporary(environment.temporaryDirectory(), name)
                    : choice.prepared(configured);
            if (place != null && !DataDirectory.hasNode(directory)) {
                NodeDirectory.arbitratePairs(directory);
            }
            return directory;
        } catch (IOException e) {
            throw new IllegalStateException(
                    "the data directory of the disposable node cannot be prepared: " + e
                            + ". Set dataDirectory or java.io.tmpdir to a directory that this process can write to",
                    e);
        }
    }

    private Path prepared(Path directory) throws IOException {
        if (DataDirectory.hasNode(directory)) {
            // If another node holds the lock, opening the directory reports that.
            try (DirectoryLock lock = DirectoryLock.tryLock(directory)) {
                if (lock != null && isVoid(directory)) {
                    LOG.info("dataDirectory = {}: the cluster has continued without this directory", directory);
                    empty(directory);
                }
            }
        }
        return directory;
    }

    private Path temporary(Path parent, @Nullable String name) throws IOException {
        Path fresh = Files.createTempDirectory(parent, PREFIX + environment.randomHex(2));
        UserPrincipal user = Files.getOwner(fresh);
        Path chosen = fresh;
        patient = true;
        try (DirectoryStream<Path> all = Files.newDirectoryStream(fresh.getParent(), PREFIX + "*")) {
            for (Path left : all) {
                if (isResumable(left, user)
                        && chosen.equals(fresh)
                        && (name == null || DataDirectory.belongsTo(left, name))) {
                    chosen = left;
                }
            }
        }
        if (!chosen.equals(fresh) || unavailable != null) {
            Files.delete(fresh);
        }
        if (unavailable != null) {
            throw new IllegalStateException(
                    "an earlier instance has left data in " + fresh.getParent()
                            + ", and only the meeting place can tell whether that data is needed. Start again"
                            + " when the meeting place is available: "
                            + unavailable.getMessage(),
                    unavailable);
        }
        return chosen;
    }

    /** Returns whether the cluster waits for a leftover directory, and deletes the directory if nobody does. */
    private boolean isResumable(Path left, UserPrincipal user) {
        try {
            if (!isDirectoryOf(left, user)) {
                return false;
            }

            if (!NodeDirectory.hasCluster(left)) {
                discardIfAbandoned(environment, left);
                return false;
            }
            try (DirectoryLock lock = DirectoryLock.tryLock(left)) {
                if (lock == null) {
                    return false;
                }
                boolean listed = isListed(left);
                // A dismissed node may have listed itself again before it learned of its dismissal.
                if (!isVoid(left)) {
                    return listed;
                }
                empty(left);
            }
            deleteQuietly(left);
        } catch (IOException | RuntimeException e) {
            logFailure("inspect", left, e);
        }
        return false;
    }

    /** Deletes a temporary directory whose node has ended before it joined a cluster. */
    private static void discardIfAbandoned(Environment environment, Path left) {
        try {
            // A node locks its directory before it writes its identity. Until then, only the directory's age tells an
            // ended node from a starting node.
            Instant modified = Files.getLastModifiedTime(left).toInstant();
            if (!DataDirectory.hasNode(left)
                    && modified.plus(LONGEST_START).isAfter(Instant.ofEpochMilli(environment.wallMillis()))) {
                return;
            }
            try (DirectoryLock lock = DirectoryLock.tryLock(left)) {
                if (lock == null || NodeDirectory.hasCluster(left)) {
                    return;
                }
                empty(left);
            }
            deleteQuietly(left);
        } catch (IOException e) {
            logFailure("delete", left, e);
        }
    }

    private boolean isListed(Path directory) throws IOException {
        NodeDirectory.Stored stored = NodeDirectory.peek(directory);
        ClusterLayout layout = stored == null ? null : stored.layout();
        ClusterRecord known = layout == null ? null : record();
        return stored != null
                && layout != null
                && known != null
                && layout.member(stored.name()).isPresent()
                && known.isRunning(layout.clusterIdText())
                && known.instances.containsKey(stored.nodeId());
    }

    private boolean isVoid(Path directory) throws IOException {
        NodeDirectory.Stored stored = NodeDirectory.peek(directory);
        ClusterLayout layout = stored == null ? null : stored.layout();
        boolean bornDisposable = NodeDirectory.arbitratesPairs(directory);
        if (stored == null || layout == null) {
            // Opening a damaged directory reports the damage.
            return bornDisposable && !NodeDirectory.hasCluster(directory);
        }
        if (layout.member(stored.name()).isEmpty()
                || (bornDisposable
                        && DismissalMark.read(NodeFiles.system(), directory)
                                .contains(ReplicaKey.directoryOf(stored.nodeId())))) {
            return true;
        }
        // The data of a converted node is deleted only by the node's own cluster.
        ClusterRecord known = bornDisposable ? record() : null;
        String cluster = layout.clusterIdText();
        return known != null
                && (known.former.contains(cluster)
                        || (known.isRunning(cluster)
                                && known.losses > 0
                                && !known.instances.containsKey(stored.nodeId())));
    }

    private @Nullable ClusterRecord record() {
        if (!asked && place != null) {
            asked = true;
            try {
                record = patient
                        ? RecordLookups.patiently(environment, place, unchanged -> {})
                        : RecordStore.standalone(environment, place).read();
            } catch (IOException e) {
                unavailable = e;
                LOG.warn("The meeting place cannot tell whether an earlier directory is needed: {}", e.toString());
            }
        }
        return record;
    }

    private static boolean isDirectoryOf(Path path, UserPrincipal user) throws IOException {
        return Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
                && Files.getOwner(path).equals(user);
    }

    private static boolean isTemporary(Path directory) {
        return String.valueOf(directory.getFileName()).startsWith(PREFIX);
    }

    /**
     * Deletes the temporary directories beside {@code own} whose nodes the cluster has removed or has never admitted. A
     * start cannot detect a removal from the record, which also lacks a member that joined while the meeting place was
     * down.
     */
    static void discardReplaced(Environment environment, Path own, ClusterLayout current) {
        if (!isTemporary(own)) {
            return;
        }
        try (DirectoryStream<Path> all = Files.newDirectoryStream(own.resolveSibling("."), PREFIX + "*")) {
            UserPrincipal user = Files.getOwner(own);
            for (Path left : all) {
                if (!isDirectoryOf(left, user)) {
                    continue;
                }
                if (!NodeDirectory.hasCluster(left)) {
                    discardIfAbandoned(environment, left);
                } else if (isReplaced(left, current)) {
                    discard(left);
                }
            }
        } catch (IOException | RuntimeException e) {
            logFailure("inspect the directories beside", own, e);
        }
    }

    private static boolean isReplaced(Path directory, ClusterLayout current) {
        NodeDirectory.Stored stored = NodeDirectory.peek(directory);
        ClusterLayout layout = stored == null ? null : stored.layout();
        return stored != null
                && layout != null
                && layout.clusterIdText().equals(current.clusterIdText())
                && layout.isOlderThan(current)
                && current.member(stored.name()).isEmpty();
    }

    /** Deletes the data of a node that has handed it over. A temporary directory is deleted too. */
    public static void discard(Path directory) {
        try {
            discardUnlessLocked(directory);
        } catch (IOException e) {
            LOG.warn("dataDirectory = {}: is no longer needed, but cannot be emptied: {}", directory, e.toString());
        }
    }

    /** Like {@link #discard}, but returns false instead of warning. */
    static boolean tryDiscard(Path directory) {
        try {
            discardUnlessLocked(directory);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static void discardUnlessLocked(Path directory) throws IOException {
        try (DirectoryLock lock = DirectoryLock.tryLock(directory)) {
            if (lock == null) {
                return;
            }
            empty(directory);
        }
        if (isTemporary(directory)) {
            deleteQuietly(directory);
        }
    }

    private static void empty(Path directory) throws IOException {
        FileTrees.delete(directory.resolve(LocalBackups.DIRECTORY));
        for (String name : NodeDirectory.contents()) {
            FileTrees.delete(directory.resolve(name));
        }
    }

    static void deleteQuietly(Path tree) {
        try {
            FileTrees.delete(tree);
        } catch (IOException e) {
            logFailure("delete", tree, e);
        }
    }

    private static void logFailure(String action, Path path, Exception e) {
        // Instances on one machine clean up the same directories concurrently.
        if (!(e instanceof NoSuchFileException || e instanceof DirectoryNotEmptyException)) {
            LOG.warn("Cannot {} {}: {}", action, path, e.toString());
        }
    }
}
