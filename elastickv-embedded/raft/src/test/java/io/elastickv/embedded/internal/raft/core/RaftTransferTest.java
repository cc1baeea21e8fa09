package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.ScriptedCluster.Mail;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the transfer of the leadership from n1 to n3, which fails or is late at different steps. */
final class RaftTransferTest {
    private final ScriptedCluster c = new ScriptedCluster(3);

    @BeforeEach
    void elect() {
        c.elect("n1");
    }

    @Test
    void anOfferWaitsForNoHeartbeat() {
        c.core("n1").offerLeadership("n3");
        c.drain("n1");
        c.settle();
        assertThat(c.core("n3").role()).isEqualTo(Role.LEADER);
    }

    @Test
    void anOfferToASilentMemberBlocksNoProposalAndExpires() {
        c.core("n1").offerLeadership("n3");
        List<Mail> delayed = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            assertThat(c.propose("n1", "a")).isInstanceOf(Proposal.Accepted.class);
            c.pass(10);
            c.deliver("n1", "n3");
            delayed.addAll(c.take("n3", "n1"));
            c.deliver("n1", "n2");
            c.deliver("n2", "n1");
        }
        delayed.forEach(c::deliver);
        c.settle();
        assertThat(c.propose("n1", "a")).isInstanceOf(Proposal.Accepted.class);
    }

    @Test
    void aTransferToASilentMemberIsAbandonedAfterTwoHeartbeats() {
        c.crash("n3");
        assertTransferBlocksFor(200);
    }

    @Test
    void aTransferToAMemberThatRespondsIsAbandonedAfterAnElectionTimeout() {
        c.holdWrites("n3");
        c.propose("n1", "a");
        assertTransferBlocksFor(1_000);
    }

    @Test
    void aLateTargetWithACompleteLogIsElected() {
        abandonTransfer().forEach(c::deliver);
        c.settle();
        assertThat(c.core("n3").role()).isEqualTo(Role.LEADER);
    }

    @Test
    void theFormerLeaderCampaignsAtOnceIfALateTargetCannotWin() {
        List<Mail> delayed = abandonTransfer();
        long term = c.core("n1").term();
        c.propose("n1", "a");
        c.deliver("n1", "n2");
        c.deliver("n2", "n1");
        delayed.forEach(c::deliver);
        c.settle();
        assertThat(c.core("n1").role()).isEqualTo(Role.LEADER);
        assertThat(c.core("n1").term()).isEqualTo(term + 2);
    }

    @ParameterizedTest
    @CsvSource({"true, n1", "false, n3"})
    void anEntryInFlightDecidesWhetherALateTargetWins(boolean arrives, String winner) {
        List<Mail> delayed = abandonTransfer();
        c.propose("n1", "a");
        c.take("n1", "n2").stream().filter(mail -> arrives).forEach(c::deliver);
        delayed.forEach(c::deliver);
        c.deliver("n3", "n1");
        settleFor(110);
        assertThat(c.core(winner).role()).isEqualTo(Role.LEADER);
    }

    @ParameterizedTest
    @CsvSource({"50, false, n3", "1050, false, n3", "500, true, n1", "2500, false, n1", "2500, true, n1"})
    void aTargetThatWasCutOffDuringItsElectionCausesNoOutageWhenItReturns(long millis, boolean writes, String winner) {
        c.core("n1").transferLeadership("n3");
        c.drain("n1");
        c.deliver("n1", "n3");
        c.take("n3", "n1");
        c.take("n3", "n2");
        c.isolate("n3");
        settleFor(millis);
        if (writes) {
            c.propose("n1", "a");
            c.settle();
        }
        c.heal("n3");
        settleFor(writes ? 110 : 210);
        assertThat(c.core("n3").leader()).isEqualTo(winner);
    }

    @Test
    void aRepeatedVoteRequestDoesNotTurnTheFormerLeaderAgainstItsSuccessor() {
        c.core("n1").transferLeadership("n3");
        c.drain("n1");
        c.deliver("n1", "n3");
        List<Mail> requests = c.take("n3", "n1");
        requests.forEach(c::deliver);
        settleFor(100);
        requests.forEach(c::deliver);
        assertThat(c.core("n1").leader()).isEqualTo("n3");
    }

    @Test
    void aVoterCampaignsSoonWhenItsCandidateBecomesUnreachable() {
        c.core("n1").transferLeadership("n3");
        c.drain("n1");
        c.deliver("n1", "n3");
        c.deliver("n3", "n1");
        c.crash("n3");
        assertThat(c.core("n1").leader()).isNull();
        c.core("n1").peerReachable("n3", false);
        settleFor(110);
        assertThat(c.core("n1").role()).isEqualTo(Role.LEADER);
    }

    private void assertTransferBlocksFor(long millis) {
        c.core("n1").transferLeadership("n3");
        settleFor(millis - 10);
        assertThat(c.propose("n1", "a")).isEqualTo(new Proposal.TransferInProgress("n3"));
        settleFor(10);
        assertThat(c.propose("n1", "a")).isInstanceOf(Proposal.Accepted.class);
    }

    /** Returns the messages of a transfer that the leader has abandoned because n3 did not receive them. */
    private List<Mail> abandonTransfer() {
        c.core("n1").transferLeadership("n3");
        c.drain("n1");
        c.pass(100);
        c.pass(100);
        assertThat(c.core("n1").transferTarget()).isNull();
        return c.take("n1", "n3");
    }

    private void settleFor(long millis) {
        for (long passed = 0; passed < millis; passed += 10) {
            c.pass(10);
            c.settle();
        }
    }
}
