package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@value #FILE} in a node's data directory. It records the active cluster version, which a release must
 * support to open the directory. A directory without this file has the first cluster version.
 */
final class VersionFile {
    static final String FILE = "version";

    private static final String KIND = "elastickv-version";
    private static final String REMEDY = "delete the file, and the node will recreate it";
    private static final Pattern FIELDS = Pattern.compile("active=([0-9]{1,5})\nrelease=(.*)");

    private VersionFile() {}

    static String text(int version) {
        return CheckedText.seal(
                KIND + " 1\nactive=" + version + "\nrelease=" + ClusterVersion.describe(version) + "\n");
    }

    /**
     * Returns the cluster version of the directory.
     *
     * @throws IllegalStateException if this library does not support that version
     */
    static int check(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.exists(file)) {
            return ClusterVersion.FIRST;
        }
        Matcher fields = FIELDS.matcher(String.join("\n", CheckedText.read(file, KIND, 1, REMEDY)));
        if (!fields.lookingAt()) {
            throw new IllegalStateException("file " + file + ": does not contain a version; " + REMEDY);
        }
        int version = Integer.parseInt(fields.group(1));
        if (version > ClusterVersion.CURRENT) {
            throw new IllegalStateException("dataDirectory = " + directory + ": its cluster has activated "
                    + fields.group(2) + ", which cannot be undone, and this library supports only up to"
                    + " cluster version " + ClusterVersion.CURRENT
                    + "; start the node with the newer version of the library");
        }
        return version;
    }
}
