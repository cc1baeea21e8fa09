package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@value #FILE} of a node's directory: the cluster version that its data may need. Without it that is the
 * first.
 */
final class VersionFile {
    static final String FILE = "version";

    private static final String KIND = "elastickv-version";
    private static final String REMEDY = "delete it, it is written anew";
    private static final Pattern FIELDS = Pattern.compile("active=([0-9]{1,5})\nrelease=(.*)");

    private VersionFile() {}

    static String text(int version) {
        return CheckedText.seal(
                KIND + " 1\nactive=" + version + "\nrelease=" + ClusterVersion.describe(version) + "\n");
    }

    /**
     * Returns the version of the directory.
     *
     * @throws IllegalStateException if this library does not understand it
     */
    static int check(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.exists(file)) {
            return ClusterVersion.FIRST;
        }
        Matcher fields = FIELDS.matcher(String.join("\n", CheckedText.read(file, KIND, 1, REMEDY)));
        if (!fields.lookingAt()) {
            throw new IllegalStateException("file " + file + ": names no version; " + REMEDY);
        }
        int version = Integer.parseInt(fields.group(1));
        if (version > ClusterVersion.CURRENT) {
            throw new IllegalStateException("dataDirectory = " + directory + ": its cluster has activated "
                    + fields.group(2) + ", which cannot be undone, and this library is "
                    + ClusterVersion.describe(ClusterVersion.CURRENT) + "; start the node with the later one");
        }
        return version;
    }
}
