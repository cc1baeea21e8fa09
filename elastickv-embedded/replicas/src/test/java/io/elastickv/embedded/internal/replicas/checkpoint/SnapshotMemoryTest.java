package io.elastickv.embedded.internal.replicas.checkpoint;

import static io.elastickv.embedded.internal.replicas.checkpoint.SnapshotRooms.heap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.replicas.checkpoint.TransferFixture.End;
import io.elastickv.embedded.internal.replicas.checkpoint.TransferFixture.Node;
import io.elastickv.embedded.internal.shard.StateDiscardedException;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower with 1 MB of data fetches a snapshot of 2 MB, with various amounts of free memory. */
class SnapshotMemoryTest {

    private static final long SECOND = 1_000_000_000L;
    private static final long MB = 1_000_000;

    private final TransferFixture fixture = new TransferFixture();
    private Node leader;
    private Node follower;

    @BeforeEach
    void fill() {
        fixture.retained = 1;
        leader = fixture.node("leader");
        follower = fixture.node("follower");
        leader.fill(200, 1);
        leader.checkpoint();
        follower.fill(100, 1);
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private End fetch() {
        End end = new End();
        follower.checkpoints.fetch("leader", 101, end);
        fixture.run(SECOND);
        return end;
    }

    @Test
    void theOldStateServesDuringTheLoadIfBothStatesFit() {
        follower.belowLimit = heap(3 * MB, 4 * MB);
        End end = fetch();
        end.incoming.load(end);
        fixture.run(SECOND);

        assertThat(end.loaded).isTrue();
        assertThat(follower.get("key-7")).isEqualTo(leader.get("key-7"));
    }

    @Test
    void theOldStateIsFreedBeforeTheLoadIfBothStatesDoNotFit() {
        follower.belowLimit = heap(3 * MB / 2, 5 * MB / 2);
        ShardStore old = follower.machine.store();
        End end = fetch();
        assertThat(follower.get("key-7")).as("a read after the download").isNotEmpty();

        end.incoming.load(end);
        assertThatThrownBy(() -> follower.get("key-7")).isInstanceOf(StateDiscardedException.class);
        assertThatThrownBy(follower::checkpoint).isInstanceOf(StateDiscardedException.class);
        fixture.run(SECOND);
        assertThatThrownBy(() -> old.checkKept(0)).hasMessageContaining("closed");

        end.incoming.install();
        assertThat(follower.get("key-199")).isEqualTo(leader.get("key-199"));
    }

    @Test
    void aReplicaWhoseLoadFailedAnswersNothingUntilAnotherSnapshotIsInstalled() {
        follower.belowLimit = heap(0, MB);
        End end = fetch();
        Path file = follower.files.files().stream()
                .filter(one -> one.toString().endsWith(".bucket"))
                .findFirst()
                .orElseThrow();
        follower.files.put(file, new byte[follower.files.content(file).length]);
        end.incoming.load(end);
        fixture.run(SECOND);
        end.incoming.close();

        assertThat(end.failure).isInstanceOf(CheckpointDamagedException.class);
        assertThatThrownBy(() -> follower.get("key-7")).isInstanceOf(StateDiscardedException.class);
        fixture.install(fetch());
        assertThat(follower.get("key-7")).isEqualTo(leader.get("key-7"));
    }

    @Test
    void aSnapshotThatWouldExhaustTheHeapIsNotDownloaded() {
        follower.physical = heap(MB / 4, 5 * MB / 4);
        for (int attempt = 0; attempt < 3; attempt++) {
            assertThat(fetch().failure).hasMessageContaining("does not fit").hasMessageContaining("of heap");
        }
        assertThat(leader.metrics().snapshotBytesServed()).isZero();
        assertThat(follower.get("key-7")).isNotEmpty();

        follower.physical = heap(MB, 2 * MB);
        assertThat(fetch().failure).isNull();
    }

    @Test
    void concurrentSnapshotsShareTheFreeMemory() throws IOException {
        SnapshotMemory memory =
                new SnapshotMemory(() -> heap(30 * MB, 100 * MB), () -> heap(0, 100 * MB), DataSize.NONE);
        DataSize shard = new DataSize(10, 20 * MB, 0);
        memory.reserveGrowth("first", shard, () -> shard);
        memory.reserveGrowth("second", shard, () -> shard);

        assertThat(memory.reserveSecondCopy("first", shard)).isTrue();
        assertThat(memory.reserveSecondCopy("second", shard)).isFalse();
        assertThatThrownBy(() -> memory.reserveGrowth("third", shard, () -> DataSize.NONE))
                .hasMessageContaining("does not fit");
        memory.release("first");
        memory.reserveGrowth("third", shard, () -> DataSize.NONE);
    }

    @Test
    void aFetchedSnapshotDoesNotDisplaceTheCheckpointsOfTheOldState() throws IOException {
        follower.checkpoint();
        fetch();

        follower.directory.retainUpTo(follower.index, 1);

        assertThat(follower.directory.manifests())
                .extracting(CheckpointManifest::index)
                .containsExactly(200L, 100L);
    }
}
