package io.elastickv.embedded.internal.replicas.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaRemovalTest {

    @TempDir
    Path directory;

    @Test
    void aFailedDeletionIsRetried() throws IOException {
        try (NodeDirectory files = NodeDirectory.open(Environment.SYSTEM, directory, "n1");
                NodeLog log = NodeLog.open(NodeLogOptions.of(files.wal(), "n1").withStepping())) {
            Files.createDirectories(files.checkpoints(3).getParent());
            Path inTheWay = Files.createFile(files.checkpoints(3));
            ReplicaRemoval removal = new ReplicaRemoval("n1", log, files, Runnable::run);
            removal.begin(3);
            removal.delete(3, () -> {});
            while (log.step()) {
                // Step the log until the removal is written.
            }
            removal.retry();
            assertThat(removal.isInProgress(3)).isTrue();

            Files.delete(inTheWay);
            removal.retry();
            assertThat(removal.isInProgress(3)).isFalse();
        }
    }
}
