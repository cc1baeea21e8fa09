package io.elastickv.benchmarks.cluster;

import io.elastickv.samples.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The option that chooses the disk for a benchmark's files. */
public final class Workspace {
    @Option(names = "--data", paramLabel = "DIR", description = "The parent of the temporary data directories.")
    private Path parent = Path.of(System.getProperty("java.io.tmpdir"));

    /** Creates a directory that is deleted even after an interrupt, because a run can write gigabytes. */
    public TemporaryDirectory create() throws IOException {
        Path path = Files.createTempDirectory(Files.createDirectories(parent), "elastickv-benchmark-");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(path), "elastickv-benchmark-cleaner"));
        return new TemporaryDirectory(path);
    }

    private static void cleanUp(Path directory) {
        if (Files.exists(directory)) {
            // The benchmark's child processes may still be writing to the directory.
            for (ProcessHandle child : ProcessHandle.current().children().toList()) {
                child.destroyForcibly();
                child.onExit().join();
            }
            TemporaryDirectory.delete(directory);
        }
    }
}
