package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Effects;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.MemberChange.AddLearner;
import io.elastickv.embedded.internal.raft.core.model.MemberChange.Promote;
import io.elastickv.embedded.internal.raft.core.model.MemberChange.Remove;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.PreVoteResponse;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests membership changes step by step (Ongaro, chapter 4). */
class RaftMembershipTest {

    private final ScriptedCluster c = new ScriptedCluster(3);

    private Configuration configuration(String name) {
        return c.core(name).configuration();
    }

    private static String reason(Proposal proposal) {
        assertThat(proposal).isInstanceOf(Proposal.Refused.class);
        return ((Proposal.Refused) proposal).reason();
    }

    private PeerProgress progress(String leader, String peer) {
        return c.core(leader).progress().stream()
                .filter(p -> p.peer().equals(peer))
                .findAny()
                .orElseThrow();
    }

    @Test
    void aLearnerGetsTheLogAndCountsInNoMajority() {
        c.elect("n1");
        c.addLearner("n1", "n4");
        assertThat(c.core("n4").commitIndex()).isEqualTo(2);
        assertThat(configuration("n4").isLearner("n4")).isTrue();
        assertThat(progress("n1", "n4").voter()).isFalse();
        c.isolate("n2");
        c.isolate("n3");
        c.propose("n1", "a");
        c.settle();
        assertThat(c.core("n4").lastIndex()).isEqualTo(3);
        assertThat(c.core("n1").commitIndex()).isEqualTo(2);
        c.pass(1_000); // The learner's acknowledgements do not keep the leader from stepping down.
        assertThat(c.core("n1").role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void aLearnerNeitherCampaignsNorElects() {
        c.elect("n1");
        c.addLearner("n1", "n4");
        c.crash("n1");
        c.crash("n3");
        c.campaign("n4");
        c.pass(4_000);
        assertThat(c.core("n4").role()).isEqualTo(Role.FOLLOWER);
        c.campaign("n2");
        long term = c.core("n2").term();
        c.core("n2").step("n4", new PreVoteResponse(term, term + 1, true, 0));
        c.drain("n2");
        assertThat(c.core("n2").role()).isEqualTo(Role.PRE_CANDIDATE);
    }

    /**
     * A learner must become the leader if no voter can win an election. In this test, the voter n1 believes that the
     * learner n4 has been promoted to a voter. To win, n1 therefore needs n4's vote. But n4 has a longer log than n1
     * and must refuse to vote for n1.
     */
    @Test
    void aLearnerWithTheLongestLogLeadsAsALastResortAndHandsOver() {
        c.elect("n1");
        c.addLearner("n1", "n4");
        c.isolate("n1");
        c.change("n1", new Promote("n4")); // No other node receives this change.
        c.pass(1_200);
        c.mail.clear();
        c.campaign("n2");
        c.deliver("n2", "n3");
        c.deliver("n3", "n2");
        c.deliver("n2", "n3");
        c.deliver("n3", "n2");
        assertThat(c.core("n2").role()).isEqualTo(Role.LEADER);
        c.deliver("n2", "n4"); // Only the learner receives an entry of this term before n2 fails permanently.
        c.crash("n2");
        c.mail.clear();
        c.heal("n1");
        c.pass(200);
        c.mail.clear();
        c.campaign("n3");
        c.settle();
        c.campaign("n1");
        c.settle();
        assertThat(c.core("n1").role()).isNotEqualTo(Role.LEADER); // n1 needs three of four votes.
        assertThat(c.core("n3").role()).isNotEqualTo(Role.LEADER); // n1 has the longer log.
        for (int i = 0; i < 200; i++) {
            c.pass(100);
            c.settle();
        }
        assertThat(List.of(c.core("n1").role(), c.core("n3").role())).contains(Role.LEADER);
        assertThat(c.core("n4").role()).isEqualTo(Role.FOLLOWER);
        assertThat(configuration("n3").learners()).containsExactly("n4");
        assertThat(configuration("n1").learners()).containsExactly("n4");
    }

    @Test
    void aLearnerServesReads() {
        c.elect("n1");
        c.addLearner("n1", "n4");
        c.read("n4", 9);
        c.settle();
        assertThat(c.readsReady).extracting(Effects.ReadReady::context).containsExactly(9L);
    }

    @Test
    void onlyALearnerThatHasCaughtUpIsPromoted() {
        c.elect("n1");
        c.make("n4");
        c.isolate("n4");
        assertThat(c.change("n1", new AddLearner("n4"))).isEqualTo(new Proposal.Accepted(2, 1));
        c.settle();
        assertThat(reason(c.change("n1", new Promote("n4")))).contains("n4 has not caught up");
        c.heal("n4");
        c.pass(200);
        c.settle();
        assertThat(progress("n1", "n4").caughtUp()).isTrue();
        assertThat(c.change("n1", new Promote("n4"))).isInstanceOf(Proposal.Accepted.class);
        assertThat(configuration("n1").voters()).containsExactly("n1", "n2", "n3", "n4");
        c.isolate("n4");
        for (int i = 0; i < 11; i++) {
            c.pass(100);
            c.settle();
        }
        // After a long silence, the leader cannot assume that n4 is still up to date.
        assertThat(progress("n1", "n4").caughtUp()).isFalse();
    }

    @Test
    void impossibleChangesAreRefusedWithAReason() {
        assertThat(c.change("n2", new Remove("n1"))).isEqualTo(new Proposal.NotLeader(null));
        c.elect("n1");
        assertThat(reason(c.change("n1", new AddLearner("n2")))).isEqualTo("n2 is a member already");
        assertThat(reason(c.change("n1", new Promote("n2")))).isEqualTo("n2 is not a learner");
        assertThat(reason(c.change("n1", new Remove("n9")))).isEqualTo("n9 is not a member");
        c.core("n1").transferLeadership("n2");
        assertThat(c.change("n1", new Remove("n3"))).isEqualTo(new Proposal.TransferInProgress("n2"));
        ScriptedCluster one = new ScriptedCluster(1);
        one.elect("n1");
        assertThat(reason(one.change("n1", new Remove("n1")))).isEqualTo("n1 is the last voter");
    }

    @Test
    void aNewConfigurationDefinesTheMajorityOnceItIsAppended() {
        c.elect("n1");
        c.addVoter("n1", "n4");
        c.isolate("n3");
        c.isolate("n4");
        c.propose("n1", "a");
        c.settle();
        assertThat(c.core("n1").commitIndex()).isEqualTo(3); // Two of four are not a majority.
        assertThat(c.change("n1", new Remove("n4"))).isInstanceOf(Proposal.Accepted.class);
        c.settle();
        assertThat(c.core("n1").commitIndex()).isEqualTo(5); // Two of three are a majority.
        assertThat(c.core("n1").configurationIndex()).isEqualTo(5);
        assertThat(c.core("n1").configurationAt(4).voters()).hasSize(4);
        assertThatThrownBy(() -> c.core("n1").configurationAt(6)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aLeaderThatRemovesItselfLeadsUntilThatIsCommittedAndHandsOver() {
        c.elect("n1");
        c.isolate("n3");
        assertThat(c.change("n1", new Remove("n1"))).isInstanceOf(Proposal.Accepted.class);
        c.propose("n1", "a"); // The leader still accepts proposals.
        c.settle();
        assertThat(c.core("n1").commitIndex()).isEqualTo(1); // The leader does not count itself.
        assertThat(c.core("n1").role()).isEqualTo(Role.LEADER);
        c.heal("n3");
        c.pass(100);
        c.settle();
        assertThat(c.core("n2").configuration().voters()).containsExactly("n2", "n3");
        c.pass(100);
        c.settle();
        assertThat(c.core("n1").role()).isEqualTo(Role.FOLLOWER);
        assertThat(List.of(c.core("n2").role(), c.core("n3").role())).contains(Role.LEADER);
        c.mail.clear();
        c.isolate("n2");
        c.isolate("n3");
        c.pass(5_000);
        assertThat(c.core("n1").role()).isEqualTo(Role.FOLLOWER); // A removed member does not campaign.
    }

    @Test
    void aRemovedLeaderStepsDownIfNoFollowerTakesOver() {
        c.elect("n1");
        c.change("n1", new Remove("n1"));
        c.deliver("n1", "n2");
        c.deliver("n1", "n3");
        c.deliver("n2", "n1");
        c.deliver("n3", "n1");
        assertThat(c.core("n1").commitIndex()).isEqualTo(2);
        assertThat(c.core("n1").transferTarget()).isNotNull();
        assertThat(c.propose("n1", "a")).isInstanceOf(Proposal.TransferInProgress.class);
        c.mail.clear();
        for (int i = 0; i < 10; i++) {
            c.pass(100);
            c.deliver("n2", "n1");
            c.deliver("n3", "n1");
            c.deliver("n1", "n2");
            c.take("n1", "n3"); // Drop the TimeoutNow message, which may go to either follower.
            c.mail.removeIf(m -> m.message() instanceof RaftMessage.TimeoutNow);
        }
        c.pass(100);
        assertThat(c.core("n1").role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void excludingANonMemberOnlyRaisesTheConfigurationVersion() {
        ScriptedCluster three = new ScriptedCluster(3);
        three.elect("n1");
        assertThat(three.change("n1", new MemberChange.Exclude("n2")))
                .isEqualTo(new Proposal.Refused("n2 is a member"));
        Configuration before = three.core("n3").configuration();
        three.change("n1", new MemberChange.Exclude("n4"));
        three.settle();
        assertThat(three.core("n3").configuration())
                .isEqualTo(new Configuration(before.version() + 1, before.voters(), before.learners()));
    }

    /**
     * A member must keep campaigning while its removal is uncommitted (Ongaro, 4.2.2). In this test, the only other
     * member lacks an entry and cannot win, so no leader could ever be elected otherwise.
     */
    @Test
    void aMemberStillCampaignsWhileItsRemovalIsUncommitted() {
        ScriptedCluster two = new ScriptedCluster(2);
        two.elect("n1");
        two.isolate("n2");
        two.change("n1", new Remove("n1"));
        two.crash("n1");
        two.mail.clear();
        two.start("n1");
        two.heal("n2");
        assertThat(two.core("n1").configuration().voters()).containsExactly("n2");
        two.pass(2_000);
        two.mail.clear();
        two.campaign("n2");
        two.settle();
        assertThat(two.core("n2").role()).isNotEqualTo(Role.LEADER);
        two.campaign("n1");
        two.settle();
        two.pass(200);
        two.settle();
        assertThat(two.core("n2").role()).isEqualTo(Role.LEADER);
        assertThat(two.core("n2").configuration().voters()).containsExactly("n2");
        assertThat(two.core("n1").role()).isEqualTo(Role.FOLLOWER);
    }

    /**
     * A member whose removal is not committed yet must still campaign. In this test, the member has little information:
     * it joined without an initial configuration, and a restart has erased its commit index.
     */
    @Test
    void aMemberWithAnUncommittedRemovalCampaignsWithoutACommitIndex() {
        ScriptedCluster one = new ScriptedCluster(1);
        one.elect("n1");
        one.addVoter("n1", "n2");
        one.core("n1").transferLeadership("n2");
        one.drain("n1");
        one.settle();
        one.pass(100);
        one.settle();
        assertThat(one.core("n2").role()).isEqualTo(Role.LEADER);
        one.isolate("n1");
        one.change("n2", new Remove("n2"));
        one.crash("n2");
        one.mail.clear();
        one.start("n2");
        one.heal("n1");
        assertThat(one.core("n2").commitIndex()).isZero();
        one.pass(2_000);
        one.mail.clear();
        one.campaign("n2");
        one.settle();
        one.pass(200);
        one.settle();
        assertThat(one.core("n1").role()).isEqualTo(Role.LEADER);
        assertThat(one.core("n1").configuration().voters()).containsExactly("n1");
    }

    @Test
    void aRemovedMemberDoesNotDisturb() {
        c.elect("n1");
        c.isolate("n3");
        c.change("n1", new Remove("n3"));
        c.settle();
        assertThat(c.core("n1").commitIndex()).isEqualTo(2);
        c.pass(200);
        c.settle();
        c.heal("n3");
        for (int i = 0; i < 50; i++) {
            c.pass(100); // n3 has not received its removal.
            c.settle();
        }
        assertThat(c.core("n3").role()).isEqualTo(Role.PRE_CANDIDATE);
        assertThat(c.core("n1").role()).isEqualTo(Role.LEADER);
        assertThat(c.core("n1").term()).isEqualTo(1);
        assertThat(c.mail.stream().anyMatch(m -> m.from().equals("n1") && m.to().equals("n3")))
                .isFalse();
    }

    @Test
    void leadershipGoesToVotersOnly() {
        c.elect("n1");
        c.addLearner("n1", "n4");
        assertThatThrownBy(() -> c.core("n1").transferLeadership("n4"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("n4 is not among voters");
        c.core("n4").step("n1", new RaftMessage.TimeoutNow(1));
        c.drain("n4");
        assertThat(c.core("n4").role()).isEqualTo(Role.FOLLOWER);
        c.core("n1").transferLeadership("n2");
        assertThat(c.core("n1").transferTarget()).isEqualTo("n2");
    }

    @Test
    void theProgressOfAReaddedMemberIsReset() {
        c.elect("n1");
        c.addVoter("n1", "n4");
        assertThat(progress("n1", "n4").matchIndex()).isEqualTo(3);
        c.change("n1", new Remove("n4"));
        c.settle();
        c.isolate("n4");
        c.change("n1", new AddLearner("n4"));
        c.settle();
        assertThat(progress("n1", "n4").matchIndex()).isZero();
        assertThat(progress("n1", "n4").caughtUp()).isFalse();
    }

    @Test
    void aReadIndexRoundIsConfirmedByTheCurrentVoters() {
        ScriptedCluster two = new ScriptedCluster(2);
        two.elect("n1");
        two.isolate("n2");
        two.read("n1", 5);
        two.settle();
        assertThat(two.readsReady).isEmpty();
        two.change("n1", new Remove("n2")); // n1 alone is now a majority.
        two.settle();
        assertThat(two.readsReady).extracting(Effects.ReadReady::context).containsExactly(5L);
        assertThat(two.core("n1").commitIndex()).isEqualTo(2);
    }

    @Test
    void anAppendFromALeaderOutsideTheKnownConfigurationIsAccepted() {
        c.make("n4");
        c.core("n4").step("n1", new RaftMessage.AppendRequest(3, 0, 0, 0, 0, List.of()));
        c.drain("n4");
        assertThat(c.core("n4").leader()).isEqualTo("n1");
        assertThat(c.mail).hasSize(1);
    }
}
