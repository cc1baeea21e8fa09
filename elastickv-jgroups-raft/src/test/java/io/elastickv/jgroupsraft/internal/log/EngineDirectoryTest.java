package io.elastickv.jgroupsraft.internal.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.raft.log.LogIoException;
import io.elastickv.embedded.internal.raft.log.QuietLog;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@QuietLog
class EngineDirectoryTest {

    @TempDir
    Path directory;

    private EngineDirectory open() {
        return EngineDirectory.open(directory, "a", Logs.SEGMENT_BYTES);
    }

    /** Fills the directory and returns its storage ID. */
    private long fill() {
        try (EngineDirectory opened = open()) {
            opened.log().append(1, Logs.entries(1, "precious"));
            return opened.storageId();
        }
    }

    /** Asserts that opening fails with the same message twice, which shows that the failure released the lock. */
    private void assertRefused(String... message) {
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(this::open)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll(message);
        }
    }

    private Map<Path, String> files() throws IOException {
        Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.toList()) {
                files.put(path, Files.isDirectory(path) ? "" : Files.readString(path, ISO_8859_1));
            }
        }
        return files;
    }

    private void delete(String name) throws IOException {
        try (Stream<Path> paths = Files.walk(directory.resolve(name))) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    private void write(String name, String body) throws IOException {
        Files.writeString(directory.resolve(name), CheckedText.seal(body));
    }

    @Test
    void theStorageIdAndTheLogSurviveARestart() {
        long storageId = fill();

        try (EngineDirectory opened = open()) {
            assertThat(opened.storageId()).isEqualTo(storageId).isPositive();
            assertThat(Logs.contents(opened.log())).containsExactly("1:1:precious");
            assertThat(opened.checkpoints()).isEqualTo(directory.resolve("checkpoints/0"));
        }
    }

    @Test
    void theTextFilesHaveTheDocumentedFormat() throws IOException {
        fill();
        String nodeId = "nodeId=00112233445566778899aabbccddeeff\n";
        String storage = "elastickv-jgroups-raft-storage 1\n" + nodeId + "storageId=0123456789abcdef\n";
        write("node", "elastickv-jgroups-raft-node 1\nname=a\n" + nodeId + "incarnation=9000000000000\n");
        write("storage", storage);

        try (EngineDirectory opened = open()) {
            assertThat(opened.storageId()).isEqualTo(0x0123456789abcdefL);
        }

        assertThat(directory.resolve("node"))
                .hasContent(CheckedText.seal(
                        "elastickv-jgroups-raft-node 1\nname=a\n" + nodeId + "incarnation=9000000000001\n"));
        assertThat(directory.resolve("version")).content().startsWith("elastickv-version 1\nactive=3\n");
    }

    @Test
    void aDirectoryOfTheBuiltInEngineIsRefusedAndLeftUntouched() throws IOException {
        NodeDirectory.open(Environment.SYSTEM, directory, "a").close();
        delete("lock");
        Map<Path, String> before = files();

        assertRefused("was written by the built-in replication engine", "without replication(...)", "backup");

        assertThat(files()).isEqualTo(before);
    }

    @Test
    void theBuiltInEngineRefusesThisDirectoryAndLeavesItUntouched() throws IOException {
        fill();
        Map<Path, String> before = files();

        assertThatThrownBy(() -> NodeDirectory.open(Environment.SYSTEM, directory, "a"))
                .hasMessageContainingAll("was written by the jgroups-raft engine", "with replication(JGroupsRaft");

        assertThat(files()).isEqualTo(before);
        delete("node");
        assertThatThrownBy(() -> NodeDirectory.open(Environment.SYSTEM, directory, "a"))
                .hasMessageContaining("has data but no file");
    }

    @Test
    void anotherNodesDirectoryIsRefusedAndLeftUntouched() throws IOException {
        EngineDirectory.open(directory, "b", Logs.SEGMENT_BYTES).close();
        Map<Path, String> before = files();

        assertRefused("belongs to node b, this node is named a");

        assertThat(files()).isEqualTo(before);
    }

    @Test
    void aSecondNodeIsRefusedAndDoesNotDisturbTheFirst() {
        try (EngineDirectory first = open()) {
            assertRefused("in use by another node");

            assertThat(first.renewLock()).isNull();
            assertThat(first.log().append(1, Logs.entries(1, "a"))).isEqualTo(1);
        }
    }

    @Test
    void theLogStopsWhenTheDirectoryIsDeletedUnderARunningNode() throws IOException {
        try (EngineDirectory opened = open()) {
            delete("node");

            assertThatThrownBy(() -> opened.log().append(1, Logs.entries(1, "a")))
                    .isInstanceOf(LogIoException.class)
                    .hasMessageContaining("was deleted while this node was using the directory");
        }
    }

    @Test
    void aNewerFormatOrClusterVersionIsRefused() throws IOException {
        fill();

        write("storage", "elastickv-jgroups-raft-storage 2\n");
        assertRefused("storage 2", "use the version of the library that wrote it");
        write("node", "elastickv-jgroups-raft-node 2\n");
        assertRefused("node 2", "use the version of the library that wrote it");
        write("version", "elastickv-version 1\nactive=" + (ClusterVersion.CURRENT + 1) + "\nrelease=next\n");
        assertRefused("start the node with the newer version of the library");
    }

    @ParameterizedTest
    @ValueSource(strings = {"node", "storage", "version"})
    void aDamagedTextFileIsRefused(String name) throws IOException {
        fill();
        Path file = directory.resolve(name);
        Files.writeString(file, Files.readString(file).replaceFirst("=", "=1"));

        assertRefused(file.toString(), "damaged");
    }

    @Test
    void aDamagedLogIsRefused() throws IOException {
        fill();
        for (Map.Entry<Path, String> file : files().entrySet()) {
            if (file.getValue().contains("precious")) {
                Files.writeString(file.getKey(), file.getValue().replace("precious", "previous"), ISO_8859_1);
            }
        }

        assertRefused(".wal at offset");
    }

    @ParameterizedTest
    @CsvSource({"node, has data but no file 'node'", "storage, has data but no file 'storage'", "wal, is gone"})
    void aMissingFileIsRefused(String name, String message) throws IOException {
        fill();
        delete(name);

        assertRefused(message, "empty directory");
    }

    @Test
    void aStorageFileOfAnotherDirectoryIsRefused() throws IOException {
        String storageId = HexFormat.of().toHexDigits(fill());
        write(
                "storage",
                "elastickv-jgroups-raft-storage 1\nnodeId=" + "0".repeat(32) + "\nstorageId=" + storageId + "\n");

        assertRefused("files of several directories have been mixed");
    }

    @Test
    void anInterruptedFirstStartIsCompletedWithANewStorageId() throws IOException {
        long lost = fill();
        delete("storage");
        delete("wal");
        delete("version");

        try (EngineDirectory opened = open()) {
            assertThat(opened.storageId()).isNotEqualTo(lost);
        }
    }

    @Test
    void aPathThatCannotBeADirectoryIsRefused() throws IOException {
        directory = Files.createFile(directory.resolve("file"));

        assertRefused("cannot be used", "a directory that this process can write to");
    }
}
