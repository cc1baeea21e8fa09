package io.elastickv.jgroupsraft.internal.protocol;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.jgroupsraft.internal.protocol.SteppedGroup.Directory;
import io.elastickv.jgroupsraft.internal.protocol.SteppedGroup.Node;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.Role;
import org.jgroups.stack.Protocol;
import org.junit.jupiter.api.Test;

/** Tests that a connected majority keeps serving when views differ, the network is slow, or tools interfere. */
class LivenessTest {

    private record Delayed(int dueTick, Runnable send) {}

    private final SteppedGroup group = SteppedGroup.started("a", "b", "c");
    private final Node a = group.node("a");
    private final Node b = group.node("b");
    private final Node c = group.node("c");
    private final Deque<Delayed> delayed = new ArrayDeque<>();
    private int tick;

    /** Delays all messages by the given number of ticks, each of which lasts 10 ms. */
    private void delayMessages(int ticks) {
        for (Node node : group.nodes) {
            Protocol network = node.election.getDownProtocol();
            node.election.setDownProtocol(new Protocol() {
                @Override
                public Object down(Message message) {
                    return delayed.add(new Delayed(tick + ticks, () -> network.down(message)));
                }
            });
        }
    }

    private void runTicks(int ticks) {
        for (int end = tick + ticks; tick < end; tick++) {
            while (!delayed.isEmpty() && delayed.getFirst().dueTick() <= tick) {
                delayed.removeFirst().send().run();
            }
            group.runFor(ofMillis(10));
        }
    }

    @Test
    void aLeaderThatMissedItsExclusionFromTheViewIsReplaced() {
        group.filter = (from, to, body) -> (from == a && to == b) || (from == b && to == a);
        View withoutLeader = View.create(b.address, 2, b.address, c.address);
        c.raft.handleView(withoutLeader);
        group.runFor(ofMillis(200));
        b.raft.handleView(withoutLeader);
        group.runUntil(() -> group.leaders().equals(List.of(b)));
        group.write("x");
        assertThat(c.applied).containsExactly("x");
    }

    @Test
    void aMajorityThatIsSpreadOverTwoViewsElectsTheNodeWithTheLongestLog() {
        SteppedGroup five = SteppedGroup.started("a", "b", "c", "d", "e");
        five.stop("e");
        Node coordinator = five.node("a");
        Node between = five.node("b");
        five.filter =
                (from, to, body) -> (from == coordinator || to == coordinator) && from != between && to != between;
        coordinator.propose("x");
        five.settle();
        View minority = View.create(coordinator.address, 2, coordinator.address, between.address);
        coordinator.raft.handleView(minority);
        between.raft.handleView(minority);
        five.runUntil(() -> five.leaders().equals(List.of(between)));
        five.write("y");
        assertThat(five.node("c").applied).containsExactly("x", "y");
    }

    @Test
    void aNodeThatCanSendButNotReceiveDoesNotPreventAnElectionOnASlowNetwork() {
        Node deaf = group.nodes.stream()
                .min(Comparator.comparing(node -> node.address))
                .orElseThrow();
        group.finish(a.raft.transferLeadership(deaf.name)).join();
        group.filter = (from, to, body) -> to == deaf;
        delayMessages(20);
        runTicks(1_000);
        assertThat(group.leaders()).hasSize(1).doesNotContain(deaf);
    }

    @Test
    void votesThatTakeLongerThanTheVoteTimeoutElectALeader() {
        // Make the vote timeout much shorter than the election timeout. Users get the same ratio if they raise the
        // election timeout to ten seconds and keep the default vote timeout.
        group.nodes.forEach(node -> node.election.voteTimeout(60));
        group.filter = (from, to, body) -> to == b;
        group.write("x");
        group.stop("a");
        group.filter = (from, to, body) -> false;
        delayMessages(10);
        runTicks(1_000);
        assertThat(group.leaders()).hasSize(1);
        assertThat(b.applied).containsExactly("x");
        assertThat(b.raft.currentTerm()).isLessThan(4);
    }

    @Test
    void aNodeThatIsInstallingASnapshotDoesNotBecomeTheLeader() {
        Directory directory = group.stop("c");
        group.write("x");
        group.finish(a.raft.snapshotAsync()).join();
        group.filter = (from, to, body) -> true;
        Node installing = group.start("c", directory);
        installing.installsSnapshots = false;
        group.filter = (from, to, body) -> false;
        group.runUntil(() -> !installing.installations.isEmpty());

        // Make b the leader. Node b has not compacted its log, so c catches up from b's log while c is still installing
        // the snapshot.
        group.finish(a.raft.transferLeadership("b")).join();
        group.runUntil(() -> installing.raft.lastAppended() == b.raft.lastAppended());
        installing.election.startVotingThread();
        group.settle();
        group.write("y");
    }

    @Test
    void aRoleListenerMayRemoveItself() {
        List<Role> roles = new ArrayList<>();
        b.raft.addRoleListener(new RAFT.RoleChange() {
            @Override
            public void roleChanged(Role role) {
                roles.add(role);
                b.raft.remRoleListener(this);
            }
        });
        group.finish(a.raft.transferLeadership("b")).join();
        group.write("x");
        group.finish(b.raft.transferLeadership("a")).join();
        assertThat(roles).containsExactly(Role.Leader);
    }
}
