package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.model.Effects.FetchSnapshot;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a new learner receives a fresh snapshot instead of a long log. */
class ReplayLimitTest {

    private final ScriptedCluster c = new ScriptedCluster(3);
    private long limit = 5;

    @BeforeEach
    void electALeader() {
        List.of("n1", "n2", "n3").forEach(name -> c.core(name).limitReplays(() -> limit));
        c.elect("n1");
    }

    private void write(int entries) {
        for (int i = 0; i < entries; i++) {
            c.propose("n1", "value");
        }
        exchangeHeartbeats();
    }

    private void exchangeHeartbeats() {
        for (int i = 0; i < 3; i++) {
            c.settle();
            c.pass(100);
        }
        c.settle();
    }

    /** Adds n4 and returns the index that its snapshot must include. */
    private long addLearnerThatFetches() {
        c.addLearner("n1", "n4");
        assertThat(c.core("n4").lastIndex()).isZero();
        assertThat(c.fetches).hasSize(1);
        return c.fetches.get(0).leastIndex();
    }

    private void installOnLearner(long index) {
        c.install("n4", index, c.core("n1").termAt(index), c.core("n1").configurationAt(index));
    }

    private void assertCatchesUp(String leader, String follower) {
        exchangeHeartbeats();
        assertThat(c.core(follower).commitIndex()).isEqualTo(c.core(leader).lastIndex());
    }

    @Test
    void aCompleteLogOfAFewTimesTheLimitIsReplayed() {
        write(15);
        c.addLearner("n1", "n4");

        assertCatchesUp("n1", "n4");
        assertThat(c.fetches).isEmpty();
    }

    @Test
    void aLongLogIsReplacedByOneSnapshotEvenIfWritesContinue() {
        write(50);
        long least = addLearnerThatFetches();
        assertThat(least).isBetween(51 - limit, 52 - limit);

        write(50);
        installOnLearner(least);

        assertCatchesUp("n1", "n4");
        assertThat(c.fetches).hasSize(1);
        assertThat(c.change("n1", new MemberChange.Promote("n4"))).isInstanceOf(Proposal.Accepted.class);
    }

    @Test
    void anOldCheckpointIsNotSufficient() {
        write(15);
        c.compact("n1", 3);

        assertThat(addLearnerThatFetches()).isBetween(16 - limit, 17 - limit);
    }

    @Test
    void aVoterWithAnEmptyLogReplaysTheLog() {
        ScriptedCluster other = new ScriptedCluster(3);
        other.core("n1").limitReplays(() -> 0);
        other.isolate("n3");
        other.elect("n1");
        other.propose("n1", "a", "b", "c", "d", "e", "f");
        other.settle();
        other.heal("n3");
        other.pass(200);
        other.settle();

        assertThat(other.core("n3").commitIndex()).isEqualTo(7);
        assertThat(other.fetches).isEmpty();
    }

    @Test
    void aNewLeaderAcceptsTheSnapshotOfItsPredecessor() {
        write(50);
        long least = addLearnerThatFetches();
        installOnLearner(least);
        c.mail.clear();
        c.isolate("n4");
        c.core("n1").transferLeadership("n2");
        c.drain("n1");
        exchangeHeartbeats();
        assertThat(c.core("n2").role()).isEqualTo(Role.LEADER);
        c.heal("n4");

        assertCatchesUp("n2", "n4");
        assertThat(c.fetches).hasSize(1);
    }

    @Test
    void aWaitingLearnerReplaysTheLogIfNoCheckpointCanBeWritten() {
        write(50);
        addLearnerThatFetches();

        limit = RaftCore.NO_REPLAY_LIMIT;

        assertCatchesUp("n1", "n4");
        c.core("n4").snapshotFailed();
        exchangeHeartbeats();
        assertThat(c.fetches).hasSize(1);
    }

    @Test
    void aWaitingLearnerTakesTheOldCheckpointIfNoCheckpointCanBeWritten() {
        write(50);
        c.compact("n1", 3);
        addLearnerThatFetches();

        limit = RaftCore.NO_REPLAY_LIMIT;
        exchangeHeartbeats();
        c.core("n4").snapshotFailed();
        exchangeHeartbeats();

        assertThat(c.fetches).last().isEqualTo(new FetchSnapshot("n1", 3));
        installOnLearner(3);
        assertCatchesUp("n1", "n4");
    }
}
