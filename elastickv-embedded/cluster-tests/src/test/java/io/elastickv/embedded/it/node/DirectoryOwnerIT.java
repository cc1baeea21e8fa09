package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.ProcessMember;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TestEngine;
import io.elastickv.embedded.history.HistoryLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that only one node at a time writes to a data directory. The rule must hold regardless of what the application
 * does in its process or with the directory's files.
 */
@Tag("slow")
final class DirectoryOwnerIT {

    private static final Bytes VALUE = Bytes.utf8("v");

    @TempDir
    private Path parent;

    private Path directory;
    private Elastickv builder;

    @BeforeEach
    void prepare() {
        directory = parent.resolve("data");
        builder = builderOn(directory);
    }

    private static Elastickv builderOn(Path directory) {
        Elastickv builder = Elastickv.builder()
                .name("n")
                .address("127.0.0.1", FreePorts.choose())
                .storage(StorageEngine.HEAP)
                .shards(2)
                .requestTimeout(Duration.ofSeconds(30))
                .dataDirectory(directory);
        TestEngine.underTest().select(builder, List.of("n"));
        return builder;
    }

    /** Starts another process on the same directory. */
    private ProcessMember launch() {
        int port = FreePorts.choose();
        return new ProcessMember(
                "n",
                List.of(),
                "128m",
                Map.of(
                        "port",
                        "" + port,
                        "seeds",
                        "127.0.0.1:" + port,
                        "directory",
                        directory.toString(),
                        "members",
                        "n",
                        "shards",
                        "2"),
                new HistoryLines());
    }

    private void assertNoOtherProcessGetsIn() {
        ProcessMember other = launch();
        try {
            assertThat(other.awaitExit()).as(other.output()).isEqualTo(3);
            assertThat(other.output()).contains("dataDirectory = " + directory, "in use by another node");
        } finally {
            other.kill();
        }
    }

    @Test
    void aRefusedStartLetsNoOtherProcessIn() throws IOException {
        Path link = Files.createSymbolicLink(parent.resolve("link"), directory);
        try (ElastickvNode node = builder.start()) {
            node.store().put(Bytes.utf8("before"), VALUE);
            for (Path same : List.of(directory, link, directory.resolve("../data"))) {
                assertThatThrownBy(() -> builderOn(same).start())
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessageContaining("in use by another node");
            }
            assertNoOtherProcessGetsIn();
            node.store().put(Bytes.utf8("after"), VALUE);
        }
    }

    /**
     * Tests what happens when the application copies the node's files. When any code in a process closes a file, the
     * operating system releases all of that process's locks on the file. Copying therefore releases the node's lock.
     */
    @Test
    void ofTwoWritersOneStopsAfterTheFilesWereCopied() throws Exception {
        try (ElastickvNode node = builder.start()) {
            node.store().put(Bytes.utf8("before"), VALUE);
            Files.copy(directory.resolve("lock"), parent.resolve("copy"));
            ProcessMember other = launch();
            try {
                boolean serves = serves(other);
                if (serves) {
                    assertThatThrownBy(() -> node.store().put(Bytes.utf8("both"), VALUE))
                            .hasMessageContaining("another process");
                } else {
                    assertThat(other.output()).contains("in use by another node");
                    node.store().put(Bytes.utf8("after"), VALUE);
                }
            } finally {
                other.kill();
                other.awaitEnd();
            }
        }
        try (ElastickvNode node = builder.start()) {
            assertThat(node.store().get(Bytes.utf8("before"))).isPresent();
        }
    }

    private static boolean serves(ProcessMember member) {
        try {
            member.awaitServing();
            return true;
        } catch (IllegalStateException | CompletionException e) {
            return false;
        }
    }

    @Test
    void whoLostTheLockStopsAndSaysSo() throws IOException {
        try (ElastickvNode node = builder.start()) {
            node.store().put(Bytes.utf8("before"), VALUE);
            Files.delete(directory.resolve("lock"));
            Awaitility.await()
                    .untilAsserted(() -> assertThatThrownBy(() -> node.awaitReady(Duration.ofSeconds(1)))
                            .hasMessageContaining("has stopped serving")
                            .hasMessageContaining("file 'lock' was deleted"));
            assertThatThrownBy(() -> node.store().put(Bytes.utf8("k"), VALUE))
                    .hasMessageContaining("file 'lock' was deleted");
        }
        try (ElastickvNode node = builder.start()) {
            assertThat(node.store().get(Bytes.utf8("before"))).isPresent();
        }
    }
}
