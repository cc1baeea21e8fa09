package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class JarCacheTest {
    private static final String NAME = "commit/module.jar";

    @TempDir
    Path root;

    @TempDir
    Path scratch;

    private int builds;

    @Test
    void aJarIsBuiltOnce() throws Exception {
        Path first = get(this::write);
        assertThat(get(this::write)).hasSameBinaryContentAs(first);
        assertThat(builds).isOne();
    }

    @Test
    void aFailedBuildLeavesNothingInTheCache() {
        assertThatIOException()
                .isThrownBy(() -> get(jar -> {
                    write(jar);
                    throw new IOException("the compiler has failed");
                }));
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void aSecondCallerDoesNotSeeAnUnfinishedJar() throws Exception {
        Path last = get(jar -> {
            write(jar);
            assertThat(Files.mismatch(get(this::write), jar)).isNotNegative();
        });
        assertThat(root.resolve(NAME)).hasSameBinaryContentAs(last);
    }

    @Test
    void aTruncatedJarIsReplaced() throws Exception {
        byte[] complete = Files.readAllBytes(get(this::write));
        Files.write(root.resolve(NAME), Arrays.copyOf(complete, complete.length / 2));
        Path rebuilt = get(this::write);
        assertThat(builds).isEqualTo(2);
        assertThat(root.resolve(NAME)).hasSameBinaryContentAs(rebuilt);
    }

    @Test
    void theJarIsAvailableIfTheCacheCannotBeWritten() throws Exception {
        // Unlike missing permissions, a file in place of the directory also stops the superuser.
        Files.createFile(root.resolve(NAME).getParent());
        assertThat(get(this::write)).startsWith(scratch).isNotEmptyFile();
    }

    private Path get(JarCache.Build build) throws IOException, InterruptedException {
        return new JarCache(root).get(NAME, scratch, build);
    }

    private void write(Path jar) throws IOException {
        builds++;
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            zip.putNextEntry(new ZipEntry("build-" + builds));
        }
    }
}
