package io.elastickv.embedded;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Expands a leading {@code ~} in a path to the user's home directory, as a shell does. Java does not do this itself.
 */
final class HomeDirectory {

    private static final Path TILDE = Path.of("~");

    private HomeDirectory() {}

    /**
     * Returns {@code path} with a leading {@code ~} expanded. If a file or directory literally has that path, including
     * the {@code ~}, the path is returned unchanged.
     */
    static Path resolve(Path path) {
        if (!path.startsWith(TILDE) || Files.exists(path)) {
            return path;
        }
        Path home = Path.of(System.getProperty("user.home"));
        return path.getNameCount() == 1 ? home : home.resolve(TILDE.relativize(path));
    }
}
