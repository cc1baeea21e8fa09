package io.elastickv.jgroupsraft.internal.protocol;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.engine.ReadIndex;
import io.elastickv.jgroupsraft.internal.protocol.SteppedGroup.Node;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Elected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.TakeOver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jgroups.Event;
import org.junit.jupiter.api.Test;

/** Tests that the group finds and keeps a leader when the JGroups view does not reveal a fault. */
class LeaderChangeTest {

    private final SteppedGroup group = SteppedGroup.started("a", "b", "c");
    private final Node a = group.node("a");
    private final Node b = group.node("b");
    private final Node c = group.node("c");

    @Test
    void aLeaderThatStepsDownIsReplaced() {
        a.raft.setLeaderAndTerm(null);
        group.settle();
        assertThat(group.leaders()).isEmpty();
        group.write("x");
    }

    @Test
    void aLeaderThatCanSendButNotReceiveIsReplaced() {
        group.filter = (from, to, body) -> to == a;
        group.runUntil(() -> group.leaders().equals(List.of(b)));
        group.write("x");
        group.runFor(ofSeconds(5));
        assertThat(group.leaders()).containsExactly(b);
    }

    @Test
    void aFollowerThatCannotHearTheLeaderDoesNotDisturbIt() {
        group.filter = (from, to, body) -> from == a && to == c;
        group.runFor(ofSeconds(5));
        group.filter = (from, to, body) -> false;
        group.write("x");
        assertThat(group.nodes)
                .allSatisfy(node -> assertThat(node.raft.currentTerm()).isEqualTo(1));
    }

    @Test
    void theOnlyNodeThatReachesAMajorityBecomesTheLeader() {
        SteppedGroup five = SteppedGroup.started("a", "b", "c", "d", "e");
        Node hub = five.node("e");
        five.filter = (from, to, body) -> from != hub && to != hub;
        five.runUntil(() -> five.leaders().equals(List.of(hub)));
        five.write("x");
    }

    @Test
    void learnersEarlyInTheViewDoNotDelayAnElection() {
        group.start("learner");
        group.start("b", group.stop("b"));
        group.start("c", group.stop("c"));
        group.write("x");
        group.stop(group.awaitLeader().name);
        group.settle();
        assertThat(group.leaders()).hasSize(1);
    }

    @Test
    void theProgressOfALargeMessageKeepsTheLeaderButConfirmsNothing() {
        group.filter = (from, to, body) -> true;
        a.propose("x");
        CompletableFuture<ReadIndex> read = a.raft.readIndex();
        for (int i = 0; i < 10; i++) {
            for (Node follower : List.of(b, c)) {
                a.raft.up(new Event(Event.USER_DEFINED, follower.address));
                follower.raft.up(new Event(Event.USER_DEFINED, a.address));
            }
            group.runFor(ofSeconds(1).dividedBy(2));
        }
        assertThat(group.nodes)
                .allSatisfy(node -> assertThat(node.raft.status().leader()).isEqualTo("a"));
        assertThat(a.outcomes).isEmpty();
        assertThat(read).isNotDone();
    }

    @Test
    void aPauseOfAllNodesCausesNoElection() {
        group.pause(ofSeconds(30));
        group.write("x");
        assertThat(a.raft.currentTerm()).isEqualTo(1);
    }

    @Test
    void aCoordinatorWithAnOldLogNamesAnotherLeaderAndSurvivesTheLossOfThatMessage() {
        group.filter = (from, to, body) -> to == b;
        group.write("x");
        group.filter = (from, to, body) -> body instanceof Elected;
        group.stop("a");
        group.settle();
        assertThat(c.raft.votedFor()).isEqualTo(b.address);
        assertThat(group.leaders()).isEmpty();

        group.filter = (from, to, body) -> false;
        assertThat(group.awaitLeader()).isSameAs(c);
    }

    @Test
    void aHandOverLeavesNoOutcomeUnknown() {
        a.propose("before");
        CompletableFuture<Void> handOver = a.raft.transferLeadership("c");
        a.propose("after");
        group.settle();
        assertThat(handOver).isCompleted();
        assertThat(group.leaders()).containsExactly(c);
        assertThat(a.outcomes).containsExactly("applied before", "refused after");
    }

    @Test
    void aFailedHandOverReleasesTheProposalsInOrder() {
        group.filter = (from, to, body) -> body instanceof TakeOver;
        CompletableFuture<Void> handOver = a.raft.transferLeadership(null);
        a.propose("x");
        a.propose("y");
        assertThat(group.finish(handOver)).isCompletedExceptionally();
        group.write("z");
        assertThat(a.applied).containsExactly("x", "y", "z");
    }

    @Test
    void aStoppedNodeCompletesAllRequests() {
        group.filter = (from, to, body) -> true;
        a.propose("x");
        CompletableFuture<ReadIndex> read = a.raft.readIndex();
        group.settle();
        a.propose("y");
        group.stop("a");
        a.propose("z");
        assertThat(a.outcomes).containsExactly("unknown x", "refused y", "refused z");
        assertThat(read).isCompletedExceptionally();
        assertThat(a.raft.readIndex()).isCompletedExceptionally();
    }

    @Test
    void toolsCannotBypassTheProtocol() {
        assertThat(a.raft.setAsync(new byte[1], 0, 1, null)).isCompletedExceptionally();
        assertThatThrownBy(() -> b.raft.setLeaderAndTerm(b.address, 9)).hasMessageContaining("not allowed");
        assertThatThrownBy(() -> a.raft.setMembers("a")).hasMessageContaining("not allowed");
        assertThatThrownBy(() -> a.raft.logUseFsync(false)).hasMessageContaining("not allowed");
        group.write("x");
        assertThat(a.raft.dumpLog()).contains("index=1, term=1", "index=2, term=1 (1 bytes)");
    }
}
