package io.elastickv.jgroupsraft.internal.protocol;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.engine.ReadIndex;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.jgroupsraft.internal.protocol.SteppedGroup.Directory;
import io.elastickv.jgroupsraft.internal.protocol.SteppedGroup.Node;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Append;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests how many messages, syncs and bytes replication needs, and how followers catch up. */
class ReplicationFlowTest {

    private static final String LARGE = "x".repeat(100_000);

    private final SteppedGroup group = SteppedGroup.started("a", "b", "c");
    private final Node a = group.node("a");
    private final Node c = group.node("c");

    @Test
    void proposalsOfOneStepShareOneSyncAndThreeMessagesPerFollower() {
        group.nodes.forEach(node -> node.directory.syncs = 0);
        group.delivered.clear();
        for (int i = 0; i < 100; i++) {
            a.propose("x" + i);
        }
        group.settle();
        assertThat(group.delivered).hasSize(6);
        assertThat(group.nodes).allSatisfy(node -> {
            assertThat(node.directory.syncs).isEqualTo(1);
            assertThat(node.applied).hasSize(100);
        });
    }

    @Test
    void aFollowersReadNeedsTwoMessagesInAGroupOfThree() {
        group.write("x");
        group.delivered.clear();
        CompletableFuture<ReadIndex> read = c.raft.readIndex();
        group.settle();
        assertThat(read).isCompletedWithValue(new ReadIndex(2, 0));
        assertThat(group.delivered).hasSize(2);
    }

    @Test
    void aReadRoundSkipsNodesThatNeverRespond() {
        Node client = group.start("client");
        group.filter = (from, to, body) -> from == client;
        group.write("x");
        group.delivered.clear();
        CompletableFuture<ReadIndex> read = a.raft.readIndex();
        group.settle();
        assertThat(read).isCompletedWithValue(new ReadIndex(2, 0));
        assertThat(group.delivered).hasSize(4);
    }

    @Test
    void aLearnersReadDoesNotConfirmTheLeader() {
        Node learner = group.start("d");
        group.write("x");
        group.filter = (from, to, body) -> from != learner && to != learner;
        assertThat(group.finish(learner.raft.readIndex())).isCompletedExceptionally();
    }

    @Test
    void aSilentFollowerReceivesAtMostOneWindowAndThenCatchesUp() {
        group.filter = (from, to, body) -> from == c;
        for (int i = 0; i < 60; i++) {
            a.propose(LARGE);
        }
        group.runFor(ofSeconds(1));
        assertThat(a.applied).hasSize(60);
        assertThat(c.applied).hasSizeBetween(1, 25);

        group.filter = (from, to, body) -> false;
        group.runUntil(() -> c.applied.size() == 60);
    }

    @Test
    void aFollowerWithoutRoomStoresNothingButKeepsItsLeaderAndCatchesUp() {
        group.stop("b");
        group.write("x");
        long term = a.raft.status().term();
        c.roomBytes = 0;
        group.delivered.clear();
        c.directory.syncs = 0;
        for (int i = 0; i < 60; i++) {
            a.propose(LARGE);
        }
        group.runFor(ofSeconds(3));
        assertThat(group.finish(a.raft.readIndex())).isCompletedWithValue(new ReadIndex(2, 0));
        assertThat(c.directory.syncs).isZero();
        assertThat(a.applied).containsExactly("x");
        assertThat(group.delivered)
                .filteredOn(message ->
                        message instanceof Append append && !append.entries().isEmpty())
                .as("at most one window of eight messages per heartbeat")
                .hasSizeLessThan(8 * 32);

        c.roomBytes = 2L * LARGE.length(); // Each entry fits, but a whole message does not.
        group.runUntil(() -> c.applied.size() == 61);
        assertThat(a.raft.status().term()).isEqualTo(term);
    }

    @Test
    void aNewLeaderServesReadsWhileNoNodeHasRoom() {
        group.write("x");
        group.nodes.forEach(node -> node.roomBytes = 0);
        group.stop("a");
        assertThat(group.finish(group.awaitLeader().raft.readIndex())).isCompletedWithValue(new ReadIndex(3, 0));
    }

    @Test
    void aHeartbeatRepairsTheLossOfTheLastEntry() {
        group.filter = (from, to, body) -> body instanceof Append;
        a.propose("x");
        group.settle();
        group.filter = (from, to, body) -> false;
        group.runUntil(() -> c.applied.contains("x"));
        assertThat(a.outcomes).containsExactly("applied x");
    }

    @Test
    void deliveryWaitsForASlowState() {
        c.reportsProgress = false;
        for (int i = 0; i < 60; i++) {
            a.propose(LARGE);
        }
        group.settle();
        assertThat(c.raft.commitIndex()).isEqualTo(61);
        assertThat(c.applied).hasSizeBetween(1, 50);

        c.raft.applied(c.position.index());
        group.settle();
        assertThat(c.applied).hasSize(60);
    }

    @Test
    void theLeaderKeepsItsLogWhileAFollowerInstallsASnapshot() {
        group.write("x");
        group.finish(a.raft.snapshotAsync()).join();
        Node learner = group.start("d");
        learner.installsSnapshots = false;
        group.runUntil(() -> !learner.installations.isEmpty());
        group.write("y");
        group.finish(a.raft.snapshotAsync()).join();
        group.runFor(ofSeconds(2));
        assertThat(a.raft.firstIndex()).isEqualTo(3);
        assertThat(learner.installations).hasSize(1);

        learner.installsSnapshots = true;
        group.runUntil(() -> a.raft.firstIndex() == 4);
        assertThat(learner.applied).containsExactly("x", "y");
    }

    @Test
    void aCrashBetweenInstallingASnapshotAndResettingTheLogIsHarmless() {
        Directory directory = group.stop("c");
        group.write("x");
        group.finish(a.raft.snapshotAsync()).join();
        directory.point = a.directory.point;
        directory.checkpoint = a.directory.checkpoint;
        Node restarted = group.start("c", directory);
        group.write("y");
        assertThat(restarted.applied).containsExactly("x", "y");
    }

    @Test
    void aFollowerThatHasLostItsCheckpointFetchesAnother() {
        group.write("x");
        group.finish(c.raft.snapshotAsync()).join();
        Directory directory = group.stop("c");
        directory.point = SnapshotPoint.NONE;
        directory.checkpoint = List.of();
        Node restarted = group.start("c", directory);
        group.write("y");
        group.runFor(ofSeconds(1));
        assertThat(restarted.applied).isEmpty();

        group.finish(a.raft.snapshotAsync()).join();
        group.runUntil(() -> restarted.applied.equals(List.of("x", "y")));
        assertThat(restarted.raft.status().voter()).isTrue();
    }

    @Test
    void maxLogSizeTriggersACheckpoint() {
        a.raft.maxLogSize(500);
        for (int i = 0; i < 5; i++) {
            group.write("x" + i);
        }
        group.runUntil(() -> a.raft.firstIndex() == 7);
        assertThat(a.directory.checkpoint).hasSize(5);
    }
}
