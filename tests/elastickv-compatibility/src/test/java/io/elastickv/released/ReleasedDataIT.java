package io.elastickv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that the current code can open all data that release 0.0.1 wrote, although the processes that wrote the data
 * were killed.
 */
@Timeout(180)
class ReleasedDataIT {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    @BeforeEach
    void unpack() throws IOException {
        try (InputStream file =
                        Objects.requireNonNull(ReleasedDataIT.class.getResourceAsStream("/released/cluster.zip"));
                ZipInputStream zip = new ZipInputStream(file)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path target = directory.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else {
                    Files.createDirectories(target.getParent());
                    Files.copy(zip, target);
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"HEAP", "OFF_HEAP"})
    void aClusterOpensServesAndOpensAgain(StorageEngine storage) {
        List<ElastickvNode> nodes = ReleasedCluster.start(directory, builder -> builder.storage(storage));
        try {
            for (ElastickvNode node : nodes) {
                ReleasedCluster.check(node.store(), true);
            }
            assertThat(nodes.get(0).cluster().shards()).hasSize(3);
            nodes.get(1).store().put(Bytes.utf8("new"), Bytes.utf8("1"));
            // Wait until the data directory has been upgraded to the new format. Release 0.0.1 cannot open that
            // format, so the upgrade happens only now that all members run the new release.
            Awaitility.await()
                    .atMost(PATIENCE)
                    .until(() ->
                            Files.readString(directory.resolve("n1/replicas")).startsWith("elastickv-replicas 3\n"));
        } finally {
            nodes.forEach(ElastickvNode::close);
        }

        nodes = ReleasedCluster.start(directory, builder -> builder.storage(storage));
        try {
            ReleasedCluster.check(nodes.get(2).store(), true);
            assertThat(nodes.get(2).store().get(Bytes.utf8("new"))).isPresent();
        } finally {
            nodes.forEach(ElastickvNode::close);
        }
    }

    @Test
    void aBackupIsRead() {
        try (ElastickvNode node = Elastickv.builder()
                .name("other")
                .address("127.0.0.1", FreePorts.choose())
                .storage(StorageEngine.HEAP)
                .dataDirectory(directory.resolve("other"))
                .start()) {
            node.backups().importFrom(directory.resolve("backup"), ImportMode.INTO_EMPTY, PATIENCE);
            ReleasedCluster.check(node.store(), false);
        }
    }
}
