package io.elastickv.samples;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A directory that is deleted with all its contents when this object is closed. */
public record TemporaryDirectory(Path path) implements AutoCloseable {

    /**
     * Creates a new directory in the JVM's directory for temporary files.
     *
     * @throws StartException if the directory cannot be created
     */
    static TemporaryDirectory create(String prefix) {
        try {
            return new TemporaryDirectory(Files.createTempDirectory(prefix));
        } catch (IOException e) {
            throw new StartException(
                    "cannot create a temporary directory (" + e + "); specify a directory with --data", e);
        }
    }

    @Override
    public void close() {
        delete(path);
    }

    /** Deletes a file or a directory with all its contents. Files that no longer exist are ignored. */
    public static void delete(Path path) {
        File[] children = Files.isSymbolicLink(path) ? null : path.toFile().listFiles();
        if (children != null) {
            for (File child : children) {
                delete(child.toPath());
            }
        }
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove the temporary file " + path, e);
        }
    }
}
