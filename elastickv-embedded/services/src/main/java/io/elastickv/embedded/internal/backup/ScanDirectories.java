package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.files.FileTrees;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and deletes the temporary directory of each consistent scan.
 *
 * <p>A scan's directory is normally created in the node's data directory, because a container's temporary directory is
 * often read-only or small. However, the Raft log needs the space in the data directory. If little space is free there,
 * the system's temporary directory is tried first.
 */
final class ScanDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(ScanDirectories.class);

    private static final String PREFIX = "elastickv-scan-";

    private final @Nullable Path inDataDirectory;
    private final Path system;

    /**
     * Creates an instance, and deletes the directories that a crash has left in the data directory.
     *
     * @param inDataDirectory the subdirectory of the node's data directory in which the scans' directories are created,
     *     or null if the node has no data directory
     * @param system the system's temporary directory
     */
    ScanDirectories(@Nullable Path inDataDirectory, Path system) {
        this.inDataDirectory = inDataDirectory;
        this.system = system;
        if (inDataDirectory != null && Files.isDirectory(inDataDirectory)) {
            try (DirectoryStream<Path> leftovers = Files.newDirectoryStream(inDataDirectory, PREFIX + "*")) {
                for (Path leftover : leftovers) {
                    FileTrees.delete(leftover);
                }
            } catch (IOException e) {
                LOG.warn("could not delete the leftover files of scans in {}", inDataDirectory, e);
            }
        }
    }

    /** Creates an empty directory. {@code dataDirectoryHasRoom} decides which location is tried first. */
    Path create(boolean dataDirectoryHasRoom) throws IOException {
        List<Path> parents = new ArrayList<>(List.of(system));
        if (inDataDirectory != null) {
            parents.add(dataDirectoryHasRoom ? 0 : 1, inDataDirectory);
        }
        IOException failure = new IOException("cannot create a directory in " + parents);
        for (Path parent : parents) {
            try {
                return Files.createTempDirectory(
                        parent.equals(inDataDirectory) ? Files.createDirectories(parent) : parent, PREFIX);
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }
}
