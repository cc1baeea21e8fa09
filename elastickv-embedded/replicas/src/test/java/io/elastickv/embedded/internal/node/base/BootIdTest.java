package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BootIdTest {
    private static final Path PROC = Path.of("/proc/self");

    @TempDir
    Path directory;

    @Test
    void aFileFromAnotherFileSystemIsRecognizedAsMounted() throws IOException {
        assumeTrue(Files.exists(PROC), "the system has no /proc");
        Path file = Files.writeString(directory.resolve("boot_id"), "random");

        assertThat(BootId.isMounted(file, PROC)).isTrue();
        assertThat(BootId.isMounted(PROC.resolve("status"), PROC)).isFalse();
    }

    @Test
    void aSystemWithoutABootIdHasNoMountedOne() {
        assertThat(BootId.isMounted(directory.resolve("boot_id"), PROC)).isFalse();
    }
}
