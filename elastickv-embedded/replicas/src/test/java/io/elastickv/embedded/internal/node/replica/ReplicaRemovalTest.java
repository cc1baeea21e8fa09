package io.elastickv.embedded.internal.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.node.directory.SplitOrigin;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SplitHost;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaRemovalTest {

    @TempDir
    Path directory;

    @Test
    void aFailedDeletionIsRetried() throws IOException {
        Path inTheWay = Files.createFile(directory.resolve("3"));
        try (NodeLog log =
                NodeLog.open(NodeLogOptions.of(directory.resolve("wal"), "n1").withStepping())) {
            ReplicaRemoval removal = new ReplicaRemoval(
                    "n1", log, new ShardFactory("n1", log, new Parts(), SplitHost.NONE), Runnable::run);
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

    private final class Parts implements ReplicaParts {

        @Override
        public NodeFiles files() {
            return NodeFiles.system();
        }

        @Override
        public Path checkpoints(int group) {
            return directory.resolve(Integer.toString(group));
        }

        @Override
        public boolean acceptMemoryLoss() {
            return false;
        }

        @Override
        public ShardStateMachine machine(SplitOrigin origin) {
            throw new UnsupportedOperationException();
        }

        @Override
        public ShardCheckpoints checkpoints(int group, ShardStateMachine machine, CheckpointDirectory kept) {
            throw new UnsupportedOperationException();
        }

        @Override
        public ShardHost assemble(
                ShardFactory.Request request,
                int replicasHere,
                ShardStateMachine machine,
                ShardCheckpoints checkpoints,
                ShardRecovery.Recovered recovered) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void inParallel(int tasks, Consumer<Executor> work) {
            work.accept(Runnable::run);
        }
    }
}
