package io.elastickv.embedded.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ImportMode;
import io.elastickv.embedded.internal.backup.file.BackupWriter;
import io.elastickv.embedded.internal.backup.file.ShardCut;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.routing.StoreFixture;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImporterTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    void aNodeThatDoesNotKnowTheVersionYetFindsHiddenKeys(@TempDir Path directory) {
        Path file = directory.resolve("backup");
        try (BackupWriter writer = BackupWriter.create(NodeFiles.system(), file, "0".repeat(32), 1, 1)) {
            writer.commit(List.of(new ShardCut(0, 1, 1, 1, 0, 0)));
        }
        try (StoreFixture fixture = new StoreFixture(directory.resolve("log"))) {
            fixture.openWithOlderMembers();
            // An ordinary put of a hidden key would wait for the version.
            byte[] key = HiddenKeys.of(HiddenKeys.QUEUE, 0, new byte[1]).toByteArray();
            ShardStore shard = fixture.router.endpoint(0).stateMachine().store();
            shard.write(0, () -> shard.put(0, key, new byte[1], 1, 0));
            TokenFloor tokens = new TokenFloor(fixture.store, new ClusterVersion(), System::currentTimeMillis);
            Importer importer =
                    new Importer(Environment.SYSTEM, NodeFiles.system(), fixture.store, tokens, () -> false);
            long deadlineNanos = fixture.store.nanoTime() + PATIENCE.toNanos();
            var run = new FutureTask<>(() -> importer.run(file, ImportMode.INTO_EMPTY, deadlineNanos, progress -> {}));
            Thread thread = new Thread(run);
            thread.start();

            await().atMost(PATIENCE)
                    .until(() -> Stream.of(thread.getStackTrace())
                            .anyMatch(frame -> frame.getMethodName().equals("awaitInitialVersion")));
            fixture.router.activated(ClusterVersion.CURRENT);

            assertThat(run).failsWithin(PATIENCE).withThrowableThat().withMessageContaining("has keys already");
        }
    }
}
