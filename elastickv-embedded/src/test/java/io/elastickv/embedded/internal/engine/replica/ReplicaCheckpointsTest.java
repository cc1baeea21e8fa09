package io.elastickv.embedded.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.raft.Answers;
import io.elastickv.embedded.internal.raft.FakeSnapshots;
import io.elastickv.embedded.internal.raft.FakeSnapshots.Arrived;
import io.elastickv.embedded.internal.raft.FakeSnapshots.Fetch;
import io.elastickv.embedded.internal.raft.GroupCheckpoints;
import io.elastickv.embedded.internal.raft.ManualLoop;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what the protocol learns when the installation of a snapshot goes wrong. */
class ReplicaCheckpointsTest {

    private static final RaftStatus FOLLOWING_B = new RaftStatus(2, "b", false, true, Members.NONE);

    private final ManualLoop manual = new ManualLoop(null);
    private final FakeSnapshots snapshots = new FakeSnapshots();
    private final ReplicaCheckpoints checkpoints = new ReplicaCheckpoints(
            new GroupCheckpoints(0, manual.loop(), snapshots, new Answers(0), List.of(), 0, () -> {}),
            null,
            new Applier(null, null, null, SnapshotPoint.NONE, 0),
            () -> {});
    private final CompletableFuture<SnapshotPoint> installed = new CompletableFuture<>();

    @AfterEach
    void close() {
        manual.close();
    }

    private Arrived arrives(RaftStatus raft) {
        Arrived state = new Arrived(12, 1, Configuration.EMPTY, () -> {});
        state.discardsState = true;
        manual.run(() ->
                snapshots.fetches.get(snapshots.fetches.size() - 1).callback().fetched(state));
        manual.run(() -> checkpoints.installIfFetched(raft));
        return state;
    }

    private void awaitRetry() {
        manual.advance(Duration.ofSeconds(1));
        manual.run(() -> checkpoints.tick(manual.nanos(), FOLLOWING_B));
    }

    @Test
    void anInstallationThatDiscardedTheStateContinuesWithTheCurrentLeaderUntilItSucceeds() {
        manual.run(() -> checkpoints.fetch("a", 10, installed));
        arrives(FOLLOWING_B).loading.failed(new IOException("too many open files"));
        awaitRetry();
        assertThat(installed).isNotDone();
        assertThat(checkpoints.isStateDiscarded()).isTrue();
        assertThat(snapshots.fetches)
                .extracting(Fetch::node, Fetch::leastIndex)
                .containsExactly(tuple("a", 10L), tuple("b", 10L));

        arrives(FOLLOWING_B).loading.loaded();
        manual.run(() -> checkpoints.installIfFetched(FOLLOWING_B));

        assertThat(installed).isCompleted();
        assertThat(checkpoints.isStateDiscarded()).isFalse();
    }

    @Test
    void aLeaderKeepsItsStateAndReportsTheFailure() {
        manual.run(() -> checkpoints.fetch("a", 10, installed));
        Arrived state = arrives(new RaftStatus(2, "c", true, true, Members.NONE));
        awaitRetry();

        assertThat(state.loading).isNull();
        assertThat(checkpoints.isStateDiscarded()).isFalse();
        assertThat(installed).isCompletedExceptionally();
    }
}
