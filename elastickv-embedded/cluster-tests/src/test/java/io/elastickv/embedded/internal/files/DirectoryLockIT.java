package io.elastickv.embedded.internal.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what another process can do to a directory, and whether the directory's owner notices. The other process runs
 * {@link Intruder}.
 */
class DirectoryLockIT {

    @TempDir
    private Path parent;

    private Path directory;
    private Path mark;

    /** Tries to take over the directory as a node does, and exits immediately. */
    static final class Intruder {
        public static void main(String[] args) throws IOException {
            Path directory = Path.of(args[0]);
            try (DirectoryLock lock = DirectoryLock.tryLock(directory)) {
                if (lock != null) {
                    replace(directory.resolve("node"), "another one");
                }
                System.out.print(lock == null ? "refused" : "taken");
            }
        }
    }

    @BeforeEach
    void prepare() throws IOException {
        directory = Files.createDirectory(parent.resolve("data"));
        mark = directory.resolve("node");
    }

    private static void replace(Path file, String content) throws IOException {
        Path temporary = file.resolveSibling("tmp");
        Files.writeString(temporary, content);
        Files.move(temporary, file, StandardCopyOption.REPLACE_EXISTING);
    }

    private DirectoryLock lock() throws IOException {
        DirectoryLock lock = Objects.requireNonNull(DirectoryLock.tryLock(directory));
        replace(mark, "this one");
        lock.mark(mark, "this one");
        return lock;
    }

    private String intrude() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx32m",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        Intruder.class.getName(),
                        directory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        return said;
    }

    @Test
    void aLockThatWasGivenUpIsTakenAgain() throws Exception {
        try (DirectoryLock lock = lock()) {
            assertThat(intrude()).isEqualTo("refused");
            Files.copy(directory.resolve("lock"), parent.resolve("copy"));
            lock.renew();
            lock.check();
            assertThat(intrude()).isEqualTo("refused");
            lock.renew();
            lock.check();
        }
        assertThat(intrude()).isEqualTo("taken");
    }

    @Test
    void whoeverHadItMeanwhileIsNoticedBeforeAnythingIsWritten() throws Exception {
        try (DirectoryLock lock = lock()) {
            NodeFiles files = lock.guard(NodeFiles.system());
            try (NodeFiles.NodeFile file = files.openForWriting(directory.resolve("log"))) {
                assertThat(file.write(ByteBuffer.wrap(new byte[3]), 0)).isEqualTo(3);
                file.force(false);
                Files.copy(directory.resolve("lock"), parent.resolve("copy"));
                assertThat(intrude()).isEqualTo("taken");
                // The other process has exited, so the directory's lock is free again. The original owner must still
                // treat the directory as lost.
                lock.renew();
                assertThatThrownBy(() -> file.force(false)).isInstanceOf(DirectoryLostException.class);
                assertThatThrownBy(() -> file.write(ByteBuffer.wrap(new byte[3]), 3))
                        .isInstanceOf(DirectoryLostException.class)
                        .hasMessageContaining("dataDirectory = " + directory)
                        .hasMessageContaining("another process has written to it");
                assertThat(file.size()).isEqualTo(3);
            }
            for (String change : new String[] {"create", "delete", "move", "directory"}) {
                assertThatThrownBy(() -> change(files, change)).as(change).isInstanceOf(DirectoryLostException.class);
            }
            assertThat(files.list(directory)).containsExactlyInAnyOrder("lock", "node", "log");
        }
    }

    private void change(NodeFiles files, String change) throws IOException {
        switch (change) {
            case "create" -> files.openForWriting(directory.resolve("new")).close();
            case "delete" -> files.delete(directory.resolve("log"));
            case "move" -> files.move(directory.resolve("log"), directory.resolve("new"));
            default -> files.createDirectories(directory.resolve("new"));
        }
    }

    @Test
    void aLockFileThatIsGoneOrAnotherOneKeepsNobodyOut() throws Exception {
        try (DirectoryLock lock = lock()) {
            Path file = directory.resolve("lock");
            Path aside = parent.resolve("aside");
            Files.move(file, aside);
            assertThatThrownBy(lock::renew).hasMessageContaining("'lock' was deleted");
        }
        try (DirectoryLock lock = lock()) {
            replace(directory.resolve("lock"), "");
            assertThatThrownBy(lock::renew).hasMessageContaining("'lock' was replaced");
            assertThatThrownBy(lock::check).as("for good").isInstanceOf(DirectoryLostException.class);
        }
    }

    @Test
    void filesThatWereOnlyTouchedOrRestoredAreNoOwner() throws Exception {
        try (DirectoryLock lock = lock()) {
            replace(mark, "this one");
            assertThatCode(lock::check).doesNotThrowAnyException();
            Files.setLastModifiedTime(mark, FileTime.fromMillis(1));
            assertThatCode(lock::check).doesNotThrowAnyException();
        }
    }

    @Test
    void aDirectoryHasOneOwnerInAProcessUnderWhateverName() throws Exception {
        Path link = Files.createSymbolicLink(parent.resolve("link"), directory);
        Path twin = Files.createDirectory(parent.resolve("twin"));
        DirectoryLock lock = lock();
        Files.createLink(twin.resolve("lock"), directory.resolve("lock"));
        for (Path same : new Path[] {directory, link, directory.resolve("../data"), twin}) {
            assertThat(DirectoryLock.tryLock(same)).as("%s", same).isNull();
        }
        assertThat(intrude()).isEqualTo("refused");
        lock.close();
        lock.close();
        try (DirectoryLock next = DirectoryLock.tryLock(link)) {
            assertThat(next).isNotNull();
            lock.renew();
            assertThat(DirectoryLock.tryLock(directory))
                    .as("the former one is closed, not this one")
                    .isNull();
        }
    }
}
