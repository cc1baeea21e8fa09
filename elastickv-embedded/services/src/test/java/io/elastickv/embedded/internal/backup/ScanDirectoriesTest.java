package io.elastickv.embedded.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScanDirectoriesTest {

    @TempDir
    private Path data;

    @TempDir
    private Path system;

    @Test
    void theDataDirectoryIsPreferredWhileItHasRoom() throws IOException {
        ScanDirectories directories = new ScanDirectories(data.resolve("export"), system);
        assertThat(directories.create(true)).hasParent(data.resolve("export"));
        assertThat(directories.create(false)).hasParent(system);
    }

    @Test
    void onlyAStoragelessNodeNeedsTheSystemsTemporaryDirectory() throws IOException {
        Path missing = system.resolve("missing");
        assertThat(new ScanDirectories(data, missing).create(false)).hasParent(data);
        assertThatThrownBy(() -> new ScanDirectories(null, missing).create(false))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(missing.toString());
    }

    @Test
    void aRestartDeletesTheFilesOfUnfinishedScans() throws IOException {
        Files.writeString(new ScanDirectories(data, system).create(true).resolve("export"), "entries");
        Path other = Files.writeString(data.resolve("1-0.spool"), "other");
        new ScanDirectories(data, system);
        assertThat(data.toFile().list()).containsExactly(other.getFileName().toString());
    }
}
