package io.elastickv.jgroupsraft.internal.protocol;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.engine.FollowerProgress;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.jgroupsraft.internal.protocol.SteppedGroup.Directory;
import io.elastickv.jgroupsraft.internal.protocol.SteppedGroup.Node;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests founding, member changes, and members that lose their data directories. */
class SeatsTest {

    @Test
    void theFirstElectionWaitsForAllFounders() {
        SteppedGroup group = new SteppedGroup("a", "b", "c");
        group.start("a");
        group.start("b");
        group.runFor(ofSeconds(3));
        assertThat(group.leaders()).isEmpty();
        assertThat(group.node("b").raft.electionProblem()).contains("all founding members [a, b, c]");

        group.start("c");
        group.write("x");
    }

    @Test
    void aMemberWithAnEmptyDirectoryCannotHelpToLoseAWrite() {
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        Directory outdated = group.stop("c");
        group.write("x");
        Directory complete = group.stop("a");
        group.stop("b");

        group.start("b");
        group.start("c", outdated);
        group.runFor(ofSeconds(5));
        assertThat(group.leaders()).isEmpty();
        assertThat(group.node("c").raft.electionProblem()).contains("lost their data and cannot vote: [b]");

        group.start("a", complete);
        group.runUntil(() -> group.node("b").raft.status().voter());
        group.stop("a");
        group.write("y");
        assertThat(group.nodes).allSatisfy(node -> assertThat(node.applied).containsExactly("x", "y"));
    }

    @Test
    void aMemberWithAnEmptyDirectoryDoesNotCountTowardACommit() {
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        group.stop("b");
        Node empty = group.start("b");
        group.filter = (from, to, body) -> to.name.equals("c");
        group.node("a").propose("x");
        group.runFor(ofSeconds(3));
        assertThat(empty.raft.lastAppended()).isEqualTo(2);
        assertThat(empty.raft.role()).isEqualTo("Learner");
        assertThat(group.node("a").outcomes).containsExactly("unknown x");
    }

    @Test
    void aReturnedMemberIsSeatedOnlyAfterItHasConfirmedItsSeat() {
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        Node leader = group.node("a");
        group.stop("b");
        Node empty = group.start("b");
        group.filter =
                (from, to, body) -> from.name.equals("b") && empty.raft.status().voter();
        group.runUntil(() -> empty.raft.status().voter());
        assertThat(leader.raft.followers())
                .filteredOn(follower -> follower.name().equals("b"))
                .singleElement()
                .matches(follower -> follower.voter() && !follower.seated());

        group.filter = (from, to, body) -> false;
        group.runUntil(() -> leader.raft.followers().stream().allMatch(FollowerProgress::seated));
    }

    @Test
    void aSecondProcessWithTheSameRaftIdStaysALearner() {
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        Members before = group.node("a").raft.status().members();
        Node second = group.start("b");
        group.runFor(ofSeconds(5));
        assertThat(second.raft.status().voter()).isFalse();
        assertThat(group.node("a").raft.status().members()).isEqualTo(before);
        assertThat(group.node("a").raft.addressOf("b")).isEqualTo(group.node("b").address);
    }

    @Test
    void theOnlyFounderOfAGrownClusterDoesNotFoundAnotherCluster() throws Exception {
        SteppedGroup group = SteppedGroup.started("a");
        for (String name : List.of("b", "c")) {
            group.start(name);
            group.finish(group.node("a").raft.addServer(name)).join();
        }
        group.write("x");
        group.stop("a");
        Node empty = group.start("a");
        group.runUntil(() -> empty.raft.status().voter());
        assertThat(empty.applied).containsExactly("x");
    }

    @Test
    void emptyFoundersDoNotOverruleAMemberThatHasLostOnlyItsCheckpoint() {
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        group.write("x");
        group.finish(group.node("c").raft.snapshotAsync()).join();
        Directory damaged = group.stop("c");
        damaged.point = SnapshotPoint.NONE;
        damaged.checkpoint = List.of();
        group.stop("a");
        group.stop("b");
        group.start("a");
        group.start("b");
        group.start("c", damaged);
        group.runFor(ofSeconds(5));
        assertThat(group.leaders()).isEmpty();
    }

    @Test
    void aNodeOfAnotherClusterIsIgnored() {
        SteppedGroup other = SteppedGroup.started("c");
        other.write("foreign");
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        group.stop("c");
        Node stranger = group.start("c", other.stop("c"));
        group.runFor(ofSeconds(3));
        group.node("a").propose("x");
        group.settle();
        assertThat(group.node("b").applied).containsExactly("x");
        assertThat(stranger.applied).containsExactly("foreign");
    }

    @Test
    void changesRunOneAtATime() throws Exception {
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        group.start("d");
        group.start("e");
        group.runFor(ofSeconds(1));
        SafeRaft leader = group.node("a").raft;
        group.filter = (from, to, body) -> true;
        CompletableFuture<byte[]> first = leader.addServer("d");
        CompletableFuture<byte[]> second = leader.addServer("e");
        group.settle();
        assertThat(leader.members()).containsExactly("a", "b", "c", "d");

        assertThatThrownBy(group.finish(first)::join).hasCauseInstanceOf(OutcomeUnknownException.class);
        assertThatThrownBy(group.finish(second)::join).hasCauseInstanceOf(NotLeaderException.class);
    }

    @Test
    void changesThatWouldStopTheClusterAreRefused() throws Exception {
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        SafeRaft leader = group.node("a").raft;
        group.stop("c");
        assertThatThrownBy(group.finish(leader.addServer("d"))::join).hasMessageContaining("Start the node first");
        assertThatThrownBy(group.finish(leader.removeServer("b"))::join).hasMessageContaining("does not respond");
        group.finish(leader.removeServer("c")).join();
        group.finish(leader.removeServer("b")).join();
        assertThatThrownBy(group.finish(leader.removeServer("a"))::join).hasMessageContaining("last member");
    }

    @Test
    void aLeaderThatRemovesItselfIsReplacedWithoutATimeout() throws Exception {
        SteppedGroup group = SteppedGroup.started("a", "b", "c");
        CompletableFuture<byte[]> removal = group.node("a").raft.removeServer("a");
        group.settle();
        assertThat(removal).isCompleted();
        assertThat(group.leaders()).containsExactly(group.node("b"));
        assertThat(group.node("a").raft.role()).isEqualTo("Learner");
    }

    @Test
    void aLearnerResolvesAnInterruptedChangeThatBlocksAllMembers() throws Exception {
        SteppedGroup group = SteppedGroup.started("b", "a", "c");
        Node learner = group.start("d");
        group.write("x");
        group.filter = (from, to, body) -> true;
        CompletableFuture<byte[]> change = group.node("b").raft.addServer("d");
        group.settle();
        Directory withChange = group.stop("b");
        assertThat(change).isCompletedExceptionally();

        // Only the learner receives the first entry of the next leader.
        group.settle();
        group.filter = (from, to, body) -> body instanceof RaftMessage.Append && to != learner;
        group.node("c").election.startVotingThread();
        group.runUntil(() -> learner.raft.lastAppended() == 3);
        group.stop("c");

        group.filter = (from, to, body) -> false;
        group.start("b", withChange);
        group.runUntil(() -> group.node("a").raft.status().leading()
                || group.node("b").raft.status().leading());
        group.write("y");
        assertThat(learner.raft.members()).containsExactly("a", "b", "c");
        assertThat(learner.applied).containsExactly("x", "y");
    }

    @Test
    void aRemovedLeaderWithTheLongestLogCompletesItsRemovalAfterARestart() throws Exception {
        SteppedGroup group = SteppedGroup.started("a", "b");
        group.filter = (from, to, body) -> true;
        CompletableFuture<byte[]> removal = group.node("a").raft.removeServer("a");
        group.settle();
        group.start("a", group.stop("a"));
        assertThat(removal).isCompletedExceptionally();

        group.filter = (from, to, body) -> false;
        group.runUntil(() -> group.node("b").raft.status().leading());
        assertThat(group.node("b").raft.members()).containsExactly("b");
    }
}
