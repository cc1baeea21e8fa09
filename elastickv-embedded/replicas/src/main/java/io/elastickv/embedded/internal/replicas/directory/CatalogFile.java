package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.placement.catalog.CatalogDelta;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a node's copy of the catalog (the cluster's metadata) on disk. With this file, a restarted node can route
 * requests before contacting any peer.
 *
 * <p>The catalog file is only a cache. If the file is missing or damaged, the node starts from the cluster's initial
 * layout and receives the later changes from its peers.
 *
 * <p>The file is named {@code catalog} and has these lines:
 *
 * <ul>
 *   <li>The first line, {@code elastickv-catalog 1}, gives the format version.
 *   <li>A {@code cluster=} line holds the cluster ID.
 *   <li>A {@code state=} line holds the whole catalog in Base64, encoded as a {@link CatalogDelta} that is applied to
 *       an empty catalog.
 *   <li>The last line is a checksum (see {@link CheckedText}).
 * </ul>
 */
public final class CatalogFile {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogFile.class);
    static final String FILE = "catalog";
    private static final String KIND = "elastickv-catalog";
    private static final int VERSION = 1;

    private final NodeFiles files;
    private final Path directory;
    private final String clusterId;

    public CatalogFile(NodeFiles files, Path directory, String clusterId) {
        this.files = files;
        this.directory = directory;
        this.clusterId = clusterId;
    }

    /** Returns the last saved state, or null if the file is missing or cannot be read. */
    public @Nullable CatalogState load() {
        Path file = directory.resolve(FILE);
        try {
            if (!Files.exists(file)) {
                return null;
            }
            Map<String, String> fields = CheckedText.fields(
                    CheckedText.read(file, KIND, VERSION, "no action is needed because the file is only a cache"));
            String cluster = fields.getOrDefault("cluster", "");
            if (!cluster.equals(clusterId)) {
                throw new IllegalStateException(
                        "the file belongs to cluster " + cluster + ", not to cluster " + clusterId);
            }
            return CatalogState.EMPTY.apply(
                    CatalogDelta.decode(Base64.getDecoder().decode(fields.getOrDefault("state", ""))));
        } catch (IOException | IllegalStateException | IllegalArgumentException e) {
            LOG.warn(
                    "ignoring file {}; the node will get the catalog from the other nodes instead: {}",
                    file,
                    e.getMessage());
            return null;
        }
    }

    /**
     * Saves the state. A failure is only logged, because the node can get the state from its peers at the next start.
     */
    public void save(CatalogState state) {
        byte[] bytes = state.since(CatalogState.EMPTY).encode();
        String text = KIND + " " + VERSION + "\ncluster=" + clusterId + "\nstate="
                + Base64.getEncoder().encodeToString(bytes) + "\n";
        Path temporary = directory.resolve(FILE + ".tmp");
        try {
            // The file is not synced. Losing the copy in a power failure is harmless, and a sync would delay the log,
            // which is on the same disk.
            Files.writeString(temporary, CheckedText.seal(text));
            files.move(temporary, directory.resolve(FILE));
        } catch (IOException e) {
            LOG.warn("file {} cannot be written: {}", directory.resolve(FILE), e.toString());
        }
    }
}
