package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.replicas.directory.NodeDisk;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the memory and the disk space of a large node after {@code close()} has returned, because that takes about two
 * seconds per gigabyte. The files are still deleted at once. They are open at that time, so the file system frees their
 * blocks only when this class closes them, or when the process ends. Not thread-safe.
 */
final class LateRelease {
    /** A node with less data frees everything before it is closed, and so leaves no thread behind. */
    static final long LEAST_BYTES = 64L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(LateRelease.class);
    private static final long LEAST_FILE_BYTES = 1 << 20;
    private static final int MAX_FILES = 256;

    private final List<AutoCloseable> replicas = new ArrayList<>();
    private final List<AutoCloseable> files = new ArrayList<>();

    /** Takes over closing a replica that has stopped. */
    void add(ShardHost replica) {
        replica.stateMachine().endCapture("the replica was closed");
        replica.checkpoints().close();
        replicas.add(replica.stateMachine());
    }

    /** Empties the directory, and starts the thread that frees everything. */
    void discard(Path directory, Environment environment, String node) {
        openLargeFiles(directory);
        if (!InstanceDirectory.tryDiscard(directory)) {
            // Windows and NFS cannot remove a directory in which a deleted file is open.
            files.forEach(NodeDisk::closeQuietly);
            InstanceDirectory.discard(directory);
        }
        environment.startThread("elastickv-" + node + "-release", () -> {
            replicas.forEach(NodeDisk::closeQuietly);
            files.forEach(NodeDisk::closeQuietly);
        });
    }

    private void openLargeFiles(Path directory) {
        try (Stream<Path> large =
                Files.find(directory, 3, (path, file) -> file.isRegularFile() && file.size() >= LEAST_FILE_BYTES)) {
            for (Path file : large.limit(MAX_FILES).toList()) {
                files.add(FileChannel.open(file));
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.debug("The remaining files of {} are freed as they are deleted.", directory, e);
        }
    }
}
