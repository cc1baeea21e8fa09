package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.history.HistoryLines;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Provides a class data sharing archive for {@link ProcessNode}, because a short-lived node spends a third of its
 * processor time on loading classes. The test processes of a module share the archive in the build directory.
 */
final class SharedClasses {

    private static @Nullable List<String> options;

    private SharedClasses() {}

    /** Returns the JVM options, including the class path. The first call after a code change takes several seconds. */
    static synchronized List<String> options() {
        if (!System.getProperty("java.vm.info", "").contains("sharing")) {
            return List.of("-cp", ProcessMember.CLASS_PATH); // Our archive would extend the JDK's, which is missing.
        }
        try {
            if (options == null) {
                options = prepare();
            }
            return options;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> prepare() throws IOException {
        List<Path> entries = Stream.of(ProcessMember.CLASS_PATH.split(File.pathSeparator))
                .filter(entry -> !entry.isEmpty())
                .map(Path::of)
                .filter(Files::exists)
                .toList();
        Path directory =
                Path.of("target", "shared-classes", fingerprint(entries)).toAbsolutePath();
        Path lockFile = Files.createDirectories(directory).resolve("lock");
        try (FileChannel lock = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            Path archive = directory.resolve("node.jsa");
            List<String> jars = new ArrayList<>();
            for (Path entry : entries) {
                // The JVM archives only classes from jars.
                Path jar = Files.isDirectory(entry) ? directory.resolve(jars.size() + ".jar") : entry;
                if (!jar.equals(entry) && !Files.exists(archive)) {
                    pack(entry, jar);
                }
                jars.add(jar.toString());
            }
            String classPath = String.join(File.pathSeparator, jars);
            if (!Files.exists(archive)) {
                Path unfinished =
                        Files.createTempDirectory(directory, "training").resolve("node.jsa");
                train(classPath, unfinished);
                Files.move(unfinished, archive);
            }
            return List.of("-XX:SharedArchiveFile=" + archive, "-cp", classPath);
        }
    }

    /** Returns a name that changes with the JDK and with any file on the class path. */
    private static String fingerprint(List<Path> entries) throws IOException {
        long hash = Runtime.version().toString().hashCode();
        for (Path entry : entries) {
            try (Stream<Path> files = Files.walk(entry)) {
                for (Path file : files.sorted().toList()) {
                    hash = 31 * (31 * hash + file.hashCode())
                            + Files.getLastModifiedTime(file).toMillis();
                }
            }
        }
        return Long.toHexString(hash);
    }

    private static void pack(Path classes, Path jar) {
        ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
        assertThat(tool.run(System.out, System.err, "cf0M", jar.toString(), "-C", classes.toString(), "."))
                .isZero();
    }

    /** Runs one node, whose JVM writes the loaded classes to the archive when it exits. */
    private static void train(String classPath, Path archive) throws IOException {
        int port = FreePorts.choose();
        Map<String, String> settings = Map.of(
                "port",
                "" + port,
                "seeds",
                "127.0.0.1:" + port,
                "members",
                "p0",
                "storage",
                "OFF_HEAP",
                "directory",
                archive.resolveSibling("data").toString());
        List<String> flags = List.of("-XX:ArchiveClassesAtExit=" + archive, "-cp", classPath);
        ProcessMember node = new ProcessMember("p0", List.of(), "256m", settings, new HistoryLines(), flags);
        try {
            node.awaitServing();
            node.closeInput();
            assertThat(node.awaitExit(Duration.ofMinutes(3))).as(node::output).isZero();
        } finally {
            node.kill();
        }
    }
}
