package io.elastickv.embedded.internal.replicas.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the operations with which a replica releases the space of its older checkpoint. */
class KeepOnlyNewestTest {

    private final TransferFixture fixture = new TransferFixture();
    private final TransferFixture.Node node = fixture.node("a");

    @AfterEach
    void close() {
        fixture.close();
    }

    /** Writes a large checkpoint and then a small one, and returns both, newest first. */
    private List<Snapshot> shrink() {
        node.fill(20, 1);
        node.checkpoint();
        for (int i = 0; i < 20; i++) {
            node.put("key-" + i, new byte[10]);
        }
        node.checkpoint();
        return node.directory.manifests().stream()
                .map(ShardCheckpoints::snapshot)
                .toList();
    }

    private static List<String> names(CheckpointManifest manifest) {
        return manifest.files().stream().map(CheckpointFile::name).toList();
    }

    @Test
    void theLiveSizeFollowsTheDataBeforeAnyCheckpointIsWritten() {
        node.fill(20, 1);
        assertThat(node.checkpoints.liveBytes()).isBetween(200_000L, 210_000L);
        for (int i = 0; i < 10; i++) {
            node.put("key-" + i, new byte[10]);
        }
        assertThat(node.checkpoints.liveBytes()).isBetween(100_000L, 110_000L);
    }

    @Test
    void theOlderCheckpointIsDeletedIfTheNewestIsIntact() {
        Snapshot newest = shrink().get(0);
        assertThat(node.checkpoints.keepOnly(newest)).containsExactly(newest);
        assertThat(node.files.files().stream()
                        .mapToLong(file -> node.files.content(file).length)
                        .sum())
                .isLessThan(10_000);
    }

    @Test
    void theOlderCheckpointIsKeptIfTheNewestIsDamaged() {
        List<Snapshot> both = shrink();
        String name = names(node.directory.manifests().get(0)).get(0);
        Path file = node.files.files().stream()
                .filter(path -> path.endsWith(name))
                .findAny()
                .orElseThrow();
        node.files.put(file, new byte[node.files.content(file).length]);
        assertThat(node.checkpoints.keepOnly(both.get(0))).containsExactly(both.get(1));
    }

    @Test
    void anIndependentCheckpointSharesNoFileWithThePreviousOne() {
        shrink();
        node.checkpoints.shareNoFiles();
        node.put("other", new byte[1]);
        node.checkpoint();
        List<CheckpointManifest> manifests = node.directory.manifests();
        assertThat(names(manifests.get(0))).doesNotContainAnyElementsOf(names(manifests.get(1)));
    }
}
