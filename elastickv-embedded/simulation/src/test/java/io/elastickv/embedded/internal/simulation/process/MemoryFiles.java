package io.elastickv.embedded.internal.simulation.process;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates file systems in memory. Each simulated process has its own. */
public final class MemoryFiles {
    private MemoryFiles() {}

    /** Returns the temporary directory of a new file system, with a copy of the files in {@code original}, if any. */
    public static Path create(@Nullable Path original) {
        Configuration settings = Configuration.unix().toBuilder()
                .setAttributeViews("owner", "posix")
                .setWorkingDirectory("/tmp")
                .setMaxSize(1L << 36)
                .build();
        Path copy = Jimfs.newFileSystem(settings).getPath("/tmp");
        if (original != null) {
            try (Stream<Path> files = Files.walk(original)) {
                for (Path file : files.skip(1).toList()) {
                    Files.copy(file, copy.resolve(file.toString()));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return copy;
    }
}
