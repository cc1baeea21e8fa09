package io.elastickv.embedded.internal.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemFilesTest {

    @TempDir
    private Path directory;

    private static SystemFiles failing(IOException failure) {
        return new SystemFiles(path -> {
            throw failure;
        });
    }

    /**
     * Tests a file system that cannot open a directory in order to sync it, as on Windows. A ZIP file system stands in
     * for Windows, because both lack POSIX permissions.
     */
    @Test
    void whereDirectoriesCannotBeOpenedTheyNeedNoSync() throws IOException {
        SystemFiles refused = failing(new AccessDeniedException("directory"));
        try (FileSystem other = FileSystems.newFileSystem(directory.resolve("f.zip"), Map.of("create", "true"))) {
            Path there = other.getPath("/a/b");
            refused.createDirectories(there);
            assertThat(Files.isDirectory(there)).isTrue();
            assertThatCode(() -> refused.forceDirectory(there)).doesNotThrowAnyException();
        }
    }

    @Test
    void aFileSystemMayHaveNothingToDoForDirectories() {
        assertThatCode(() -> failing(new IOException("Invalid argument")).forceDirectory(directory))
                .doesNotThrowAnyException();
    }

    @Test
    void whatFailsIsNotHidden() {
        IOException broken = new IOException("Input/output error");
        IOException denied = new AccessDeniedException("directory");
        assertThatThrownBy(() -> failing(broken).forceDirectory(directory)).isSameAs(broken);
        assertThatThrownBy(() -> failing(denied).forceDirectory(directory)).isSameAs(denied);
        assertThatThrownBy(() -> failing(broken).createDirectories(directory.resolve("a")))
                .isSameAs(broken);
    }

    @Test
    void aParentThatMayOnlyBeWrittenToIsGoodEnough() throws IOException {
        failing(new AccessDeniedException("parent")).createDirectories(directory.resolve("a/b"));
        assertThat(directory.resolve("a/b")).isDirectory();
    }

    @Test
    void aNewDirectoryIsDurableInItsParents() throws IOException {
        List<Path> synced = new ArrayList<>();
        SystemFiles files = new SystemFiles(synced::add);
        files.createDirectories(directory.resolve("a/b"));
        assertThat(synced).containsExactly(directory, directory.resolve("a"));
        files.createDirectories(directory.resolve("a/b"));
        assertThat(synced).as("nothing new").hasSize(2);
        Files.createFile(directory.resolve("file"));
        assertThatThrownBy(() -> files.createDirectories(directory.resolve("file")))
                .isInstanceOf(IOException.class);
    }
}
