package io.elastickv.embedded;

import io.elastickv.api.Bytes;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Loads the library's classes in advance, for tests that run out of file descriptors. Loading a class from a directory
 * needs a free descriptor, whereas loading from a jar does not.
 */
final class LibraryClasses {
    private static final String SUFFIX = ".class";

    private LibraryClasses() {}

    static void loadAll() throws IOException {
        try {
            for (Class<?> sample : List.of(Bytes.class, Elastickv.class)) {
                Path root = Path.of(sample.getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .toURI());
                if (Files.isDirectory(root)) {
                    loadDirectory(root);
                }
            }
        } catch (URISyntaxException | ClassNotFoundException e) {
            throw new IOException("the library's classes cannot be loaded", e);
        }
    }

    private static void loadDirectory(Path root) throws IOException, ClassNotFoundException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList()) {
                String name = root.relativize(file).toString().replace(File.separatorChar, '.');
                if (name.endsWith(SUFFIX) && !name.endsWith("-info" + SUFFIX)) {
                    Class.forName(
                            name.substring(0, name.length() - SUFFIX.length()),
                            false,
                            Elastickv.class.getClassLoader());
                }
            }
        }
    }
}
