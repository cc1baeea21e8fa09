package io.elastickv.embedded;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.UUID;
import java.util.zip.ZipFile;

/**
 * Keeps jars between test runs. Several processes may share the directory.
 *
 * <p>A jar gets its name by an atomic rename, so a killed process never leaves an incomplete jar under that name. There
 * is no lock. Processes that miss the same jar at the same time each build the jar, and the results are equivalent.
 */
final class JarCache {
    /** Writes a jar. */
    interface Build {
        void writeTo(Path jar) throws IOException, InterruptedException;
    }

    private final Path root;

    JarCache(Path root) {
        this.root = root;
    }

    /** Returns the cache {@code elastickv} in {@code XDG_CACHE_HOME}, or in {@code ~/.cache} if that is not set. */
    static JarCache ofUser() {
        Path configured = Path.of(System.getenv().getOrDefault("XDG_CACHE_HOME", ""));
        String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
        return new JarCache((configured.isAbsolute() ? configured : Path.of(home, ".cache")).resolve("elastickv"));
    }

    /**
     * Returns the cached jar. If the jar is missing or unreadable, builds and returns a jar below {@code scratch}, and
     * tries to store a copy in the cache.
     */
    Path get(String name, Path scratch, Build build) throws IOException, InterruptedException {
        Path cached = root.resolve(name);
        if (opens(cached)) {
            return cached;
        }
        Path built = Files.createTempDirectory(scratch, "build").resolve(cached.getFileName());
        build.writeTo(built);
        try {
            store(built, cached);
        } catch (IOException e) {
            System.out.println("Could not store " + cached + ", so the next run builds the jar again: " + e);
        }
        return built;
    }

    private static boolean opens(Path jar) {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return zip.size() > 0;
        } catch (IOException e) {
            return false;
        }
    }

    private static void store(Path built, Path cached) throws IOException {
        Path partial = Files.createDirectories(cached.getParent()).resolve(UUID.randomUUID() + ".partial");
        try {
            try (FileChannel copy = FileChannel.open(Files.copy(built, partial), StandardOpenOption.WRITE)) {
                copy.force(true);
            }
            Files.move(partial, cached, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
    }
}
