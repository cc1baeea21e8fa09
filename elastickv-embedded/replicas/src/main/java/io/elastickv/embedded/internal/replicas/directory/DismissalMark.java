package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/**
 * The file that lists the directories whose replicas this node has promised to ignore, also after a restart. A
 * directory that lists itself is void.
 */
public final class DismissalMark {
    static final String FILE = "dismissed";
    private static final String KIND = "elastickv-dismissed";

    private DismissalMark() {}

    public static List<String> read(NodeFiles files, Path directory) {
        Path file = directory.resolve(FILE);
        try {
            return files.exists(file)
                    ? CheckedText.read(files, file, KIND, 1, 1, "restore the file, or empty the directory")
                    : List.of();
        } catch (IOException e) {
            throw new IllegalStateException("file " + file + ": cannot be read (" + e + ")", e);
        }
    }

    public static void write(NodeDirectory directory, Collection<String> dismissed) throws IOException {
        CheckedText.replace(
                directory.files(),
                directory.path(),
                FILE,
                CheckedText.seal(KIND + " 1\n" + String.join("\n", dismissed) + "\n"));
    }
}
