package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.PreVoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteResponse;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the first term of a group that a split created. The split assigns that term to n1, so n1 leads without an
 * election.
 */
class RaftSplitTest {

    private static final long SPLIT = 10;
    private static final HardState VOTE = new HardState(1, "n1");

    private final ScriptedCluster c = new ScriptedCluster(3);

    @BeforeEach
    void stopAllMembersAtTheSplit() {
        for (String name : List.of("n1", "n2", "n3")) {
            c.crash(name);
            c.plantSplitOrigin(name, SPLIT, VOTE);
        }
    }

    private void lead() {
        c.start("n1");
        assertThat(c.core("n1").leadAfterSplit()).isTrue();
    }

    @Test
    void theAssignedMemberLeadsAtOnceWithoutAnElection() {
        c.start("n2");
        c.start("n3");
        lead();
        assertThat(c.propose("n1", "a")).isInstanceOf(Proposal.Accepted.class);
        assertThat(c.mail)
                .noneMatch(mail -> mail.message() instanceof VoteRequest || mail.message() instanceof PreVoteRequest);
        c.settle();
        assertThat(c.core("n1").term()).isEqualTo(1);
        assertThat(c.core("n1").commitIndex()).isEqualTo(SPLIT + 2);
        assertThat(c.core("n2").leader()).isEqualTo("n1");
        assertThat(c.core("n3").lastIndex()).isEqualTo(SPLIT + 2);
    }

    @Test
    void aMemberThatStartsLaterReceivesTheMissedEntriesAtOnce() {
        lead();
        c.propose("n1", "a");
        c.settle(); // No follower is running yet.
        c.crash("n2");
        c.crash("n3");
        c.start("n2");
        c.core("n2").announceAfterSplit();
        c.propose("n1", "b");
        c.pass(10); // Less than a heartbeat interval.
        c.settle();
        assertThat(c.core("n1").commitIndex()).isEqualTo(SPLIT + 3);
        assertThat(c.core("n2").leader()).isEqualTo("n1");
    }

    @Test
    void noOtherMemberGetsAVoteInTheFirstTerm() {
        c.start("n2");
        c.start("n3");
        c.core("n2").step("n3", new VoteRequest(1, SPLIT + 5, 1, false));
        c.pass(10);
        assertThat(c.mail)
                .filteredOn(mail -> mail.message() instanceof VoteResponse)
                .extracting(mail -> ((VoteResponse) mail.message()).granted())
                .containsExactly(false);
    }

    @Test
    void aRestartedLeaderDoesNotLeadTheFirstTermAgain() {
        c.start("n2");
        c.start("n3");
        lead();
        c.holdWrites("n1");
        c.propose("n1", "lost with its process");
        c.settle();
        assertThat(c.core("n2").lastIndex()).isEqualTo(SPLIT + 2);
        c.crash("n1");
        c.start("n1"); // n1 has no record of the entries that it sent.
        assertThat(c.core("n1").role()).isEqualTo(Role.FOLLOWER);
        c.elect("n2");
        c.settle();
        assertThat(c.core("n2").term()).isGreaterThan(1);
        assertThat(c.core("n2").commitIndex()).isEqualTo(SPLIT + 3);
        assertThat(c.core("n1").lastIndex()).isEqualTo(SPLIT + 3);
    }

    @Test
    void onlyTheAssignedMemberLeadsAndOnlyInTheFirstTerm() {
        c.start("n2");
        assertThat(c.core("n2").leadAfterSplit()).isFalse();
        c.start("n1");
        c.core("n1").step("n3", new VoteRequest(2, SPLIT, 1, true));
        assertThat(c.core("n1").leadAfterSplit()).isFalse();
        assertThat(c.core("n1").role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void theOthersElectALeaderIfTheAssignedMemberNeverStarts() {
        c.start("n2");
        c.start("n3");
        c.core("n2").announceAfterSplit();
        c.elect("n2");
        c.settle();
        assertThat(c.core("n3").leader()).isEqualTo("n2");
        assertThat(c.core("n2").term()).isEqualTo(2);
    }
}
