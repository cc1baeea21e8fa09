package io.elastickv.embedded.internal.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Effects;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.LogLoss;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteResponse;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.raft.core.model.TermRun;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks the safety rules that Raft implementations commonly break, including those listed in
 * {@code docs/internals/jgroups-raft-findings.md}. The tests of the log package cover the rules about files.
 */
class RaftSafetyTest {

    private final ScriptedCluster three = new ScriptedCluster(3);

    private static LogEntry entry(long index, long term) {
        return new LogEntry(index, term, EntryKind.COMMAND, new byte[] {(byte) index, (byte) term});
    }

    private static AppendRequest append(long term, long prevIndex, long prevTerm, long commit, LogEntry... entries) {
        return new AppendRequest(term, prevIndex, prevTerm, commit, 0, List.of(entries));
    }

    private static AppendResponse ack(long term, long matchIndex, long round) {
        return new AppendResponse(term, round, true, matchIndex, matchIndex, 0, 0, 0);
    }

    private RaftMessage onlyAnswer(ScriptedCluster cluster, String from, String to) {
        List<ScriptedCluster.Mail> mails = cluster.take(from, to);
        assertThat(mails).hasSize(1);
        return mails.get(0).message();
    }

    private void step(ScriptedCluster cluster, String to, String from, RaftMessage message) {
        cluster.core(to).step(from, message);
        cluster.drain(to);
    }

    /** Restarts n1, one of three nodes, with the given term and log. */
    private ScriptedCluster planted(long term, LogEntry... entries) {
        three.crash("n1");
        three.plantLog("n1", new HardState(term, null), entries);
        three.start("n1");
        return three;
    }

    @Test
    void entriesOfEarlierTermsAreNotCommittedByCountingReplicas() {
        ScriptedCluster c = planted(2, entry(1, 1), entry(2, 2));
        c.isolate("n3");
        c.elect("n1"); // The election also replicates the whole log to n2.
        assertThat(c.core("n1").commitIndex()).isEqualTo(3);

        ScriptedCluster other = new ScriptedCluster(3);
        other.crash("n1");
        other.plantLog("n1", new HardState(2, null), entry(1, 1), entry(2, 2));
        other.start("n1");
        other.campaign("n1");
        other.deliver("n1", "n2");
        other.deliver("n2", "n1");
        other.deliver("n1", "n2");
        other.deliver("n2", "n1");
        assertThat(other.core("n1").role()).isEqualTo(Role.LEADER);
        step(other, "n1", "n2", ack(3, 2, 0));
        step(other, "n1", "n3", ack(3, 2, 0));
        assertThat(other.core("n1").commitIndex()).isZero(); // Index 2 is on all three nodes, but belongs to term 2.
        step(other, "n1", "n2", ack(3, 3, 0));
        assertThat(other.core("n1").commitIndex()).isEqualTo(3);
    }

    @Test
    void anIsolatedLeaderAnswersNoReadAndCommitsNoWrite() {
        three.elect("n1");
        three.isolate("n1");
        three.propose("n1", "pending");
        three.read("n1", 7);
        three.pass(990);
        assertThat(three.readsReady).isEmpty();
        assertThat(three.core("n1").commitIndex()).isEqualTo(1);
        three.pass(20);
        assertThat(three.readsReady).isEmpty();
        assertThat(three.readsFailed).hasSize(1);
        assertThat(three.core("n1").role()).isEqualTo(Role.FOLLOWER);
        assertThat(three.core("n1").commitIndex()).isEqualTo(1);
    }

    @Test
    void anAckFromBeforeAReadDoesNotConfirmTheRead() {
        three.elect("n1");
        three.pass(100);
        three.deliver("n1", "n2");
        List<ScriptedCluster.Mail> early = three.take("n2", "n1");
        assertThat(early).isNotEmpty();
        three.isolate("n1");
        three.read("n1", 7);
        early.forEach(three::deliver);
        assertThat(three.readsReady).isEmpty();
        step(three, "n1", "n2", ack(1, 1, 1));
        assertThat(three.readsReady).containsExactly(new Effects.ReadReady(7, 1, 100));
    }

    @Test
    void anAckFromAnEarlierTermDoesNotConfirmARead() {
        three.elect("n1");
        three.isolate("n1");
        three.read("n1", 7);
        step(three, "n1", "n2", ack(0, 1, 1));
        assertThat(three.readsReady).isEmpty();
    }

    @Test
    void twoAcksOfOneFollowerCountOnce() {
        ScriptedCluster five = new ScriptedCluster(5);
        five.elect("n1");
        five.isolate("n1");
        five.propose("n1", "x");
        five.read("n1", 7);
        for (int i = 0; i < 5; i++) {
            step(five, "n1", "n2", ack(1, 2, 1));
        }
        assertThat(five.core("n1").commitIndex()).isEqualTo(1);
        assertThat(five.readsReady).isEmpty();
        step(five, "n1", "n3", ack(1, 2, 1));
        assertThat(five.core("n1").commitIndex()).isEqualTo(2);
        assertThat(five.readsReady).hasSize(1);
    }

    @Test
    void onlyAcksFromFollowersCount() {
        three.elect("n1");
        three.isolate("n1");
        three.propose("n1", "x");
        step(three, "n1", "n9", ack(1, 2, 0));
        step(three, "n1", "n1", ack(1, 2, 0));
        assertThat(three.core("n1").commitIndex()).isEqualTo(1);
    }

    @Test
    void aNewLeaderServesNoReadBeforeItsNoopIsCommitted() {
        three.elect("n1");
        three.propose("n1", "acknowledged");
        three.settle();
        assertThat(three.core("n1").commitIndex()).isEqualTo(2);
        three.crash("n1");
        three.pass(1_000);
        three.mail.clear();
        three.campaign("n2");
        three.deliver("n2", "n3");
        three.deliver("n3", "n2");
        three.deliver("n2", "n3");
        three.deliver("n3", "n2");
        assertThat(three.core("n2").role()).isEqualTo(Role.LEADER);
        assertThat(three.core("n2").commitIndex()).isLessThan(2); // n2 does not know yet that entry 2 is committed.
        three.read("n2", 7);
        step(three, "n2", "n3", ack(three.core("n2").term(), 2, 0));
        assertThat(three.readsReady).isEmpty();
        three.settle();
        assertThat(three.readsReady).hasSize(1);
        assertThat(three.readsReady.get(0).index()).isEqualTo(3);
    }

    @Test
    void appendingOlderEntriesNeverLowersTheTerm() {
        step(three, "n1", "n2", append(7, 0, 0, 0, entry(1, 2), entry(2, 3)));
        assertThat(three.durableState("n1").term()).isEqualTo(7);
        step(three, "n1", "n2", append(7, 1, 2, 0, entry(2, 4)));
        assertThat(three.durableState("n1").term()).isEqualTo(7);
        assertThat(three.core("n1").term()).isEqualTo(7);
    }

    @Test
    void aVoteIsSentOnlyWhenDurableAndSurvivesARestart() {
        three.holdWrites("n1");
        step(three, "n1", "n2", new VoteRequest(5, 0, 0, false));
        assertThat(three.mail).isEmpty();
        three.releaseWrites("n1");
        assertThat(onlyAnswer(three, "n1", "n2")).isEqualTo(new VoteResponse(5, true));
        assertThat(three.durableState("n1")).isEqualTo(new HardState(5, "n2"));

        three.crash("n1");
        three.start("n1");
        step(three, "n1", "n3", new VoteRequest(5, 9, 4, false));
        assertThat(onlyAnswer(three, "n1", "n3")).isEqualTo(new VoteResponse(5, false));
        step(three, "n1", "n2", new VoteRequest(5, 0, 0, false));
        assertThat(onlyAnswer(three, "n1", "n2")).isEqualTo(new VoteResponse(5, true));
    }

    @Test
    void aCandidateCountsItsOwnVoteOnlyWhenTheVoteIsDurable() {
        ScriptedCluster one = new ScriptedCluster(1);
        one.holdWrites("n1");
        one.campaign("n1");
        assertThat(one.core("n1").role()).isEqualTo(Role.CANDIDATE);
        one.releaseWrites("n1");
        assertThat(one.core("n1").role()).isEqualTo(Role.LEADER);
    }

    @Test
    void aNewerTermInTheLogOverridesTheHardState() {
        ScriptedCluster c = planted(2, entry(1, 1), entry(2, 6));
        assertThat(c.core("n1").term()).isEqualTo(6);
        step(c, "n1", "n2", new VoteRequest(6, 9, 6, false));
        assertThat(onlyAnswer(c, "n1", "n2")).isEqualTo(new VoteResponse(6, false));
    }

    @Test
    void anEntryCountsTowardACommitOnlyWhenDurable() {
        three.elect("n1");
        three.holdWrites("n1");
        three.holdWrites("n2");
        three.holdWrites("n3");
        three.propose("n1", "x");
        three.settle();
        assertThat(three.core("n1").commitIndex()).isEqualTo(1);
        three.releaseWrites("n2");
        three.settle();
        assertThat(three.core("n1").commitIndex()).isEqualTo(1); // The entry is durable only on n2.
        three.releaseWrites("n3");
        three.settle();
        assertThat(three.core("n1").commitIndex()).isEqualTo(2); // The entry is durable on both followers.
    }

    @Test
    void aRestartedLeaderNeverReusesAnIndexAndTerm() {
        three.elect("n1");
        three.holdWrites("n1");
        assertThat(three.propose("n1", "lost")).isEqualTo(new Proposal.Accepted(2, 1));
        three.crash("n1"); // The entry reached neither the leader's disk nor a follower.
        three.mail.clear();
        three.start("n1");
        three.elect("n1");
        assertThat(three.propose("n1", "again")).isEqualTo(new Proposal.Accepted(3, 2)); // Index 2 is the no-op.
    }

    @Test
    void aLeaderThatStepsDownAppendsNothingMoreInThatTerm() {
        three.elect("n1");
        three.isolate("n1");
        three.pass(1_010);
        assertThat(three.core("n1").role()).isEqualTo(Role.FOLLOWER);
        assertThat(three.core("n1").term()).isEqualTo(1);
        // Late acknowledgements and votes of term 1 must not restore the leadership.
        step(three, "n1", "n2", ack(1, 1, 0));
        step(three, "n1", "n2", new VoteResponse(1, true));
        assertThat(three.propose("n1", "x")).isEqualTo(new Proposal.NotLeader(null));
    }

    @Test
    void acksReportTheVerifiedIndexInsteadOfTheLastIndex() {
        ScriptedCluster c = planted(1, entry(1, 1), entry(2, 1), entry(3, 1), entry(4, 1));
        step(c, "n1", "n2", append(3, 1, 1, 0, entry(2, 1)));
        AppendResponse last = null;
        for (ScriptedCluster.Mail m : c.take("n1", "n2")) {
            last = (AppendResponse) m.message();
            assertThat(last.matchIndex()).isLessThanOrEqualTo(2);
        }
        assertThat(last).isNotNull();
        assertThat(last.matchIndex()).isEqualTo(2);
        // A new leader takes over. Entry 2 was verified only against the old leader's log, so the follower must not
        // acknowledge entry 2 to the new leader.
        step(c, "n1", "n3", append(4, 1, 1, 0));
        for (ScriptedCluster.Mail m : c.take("n1", "n3")) {
            assertThat(((AppendResponse) m.message()).matchIndex()).isLessThanOrEqualTo(1);
        }
    }

    @Test
    void everyEntryOfABatchIsCheckedForConflicts() {
        ScriptedCluster c = planted(1, entry(1, 1), entry(2, 1), entry(3, 1));
        step(c, "n1", "n2", append(3, 0, 0, 0, entry(1, 1), entry(2, 2), entry(3, 2), entry(4, 3)));
        assertThat(c.durableLog("n1")).containsExactly(entry(1, 1), entry(2, 2), entry(3, 2), entry(4, 3));
    }

    @Test
    void anOverlappingBatchIsStoredBeforeItIsAcknowledged() {
        ScriptedCluster c = planted(1, entry(1, 1), entry(2, 1));
        step(c, "n1", "n2", append(1, 0, 0, 0, entry(1, 1), entry(2, 1), entry(3, 1)));
        assertThat(c.durableLog("n1")).hasSize(3);
        assertThat(((AppendResponse) onlyAnswer(c, "n1", "n2")).matchIndex()).isEqualTo(3);
    }

    @Test
    void aRejectedAppendDeletesNoEntries() {
        ScriptedCluster c = planted(1, entry(1, 1), entry(2, 1), entry(3, 1));
        step(c, "n1", "n2", append(4, 3, 3, 0, entry(4, 4)));
        assertThat(((AppendResponse) onlyAnswer(c, "n1", "n2")).matched()).isFalse();
        assertThat(c.core("n1").lastIndex()).isEqualTo(3);
    }

    @Test
    void aLateShorterBatchDeletesNoEntries() {
        step(three, "n1", "n2", append(1, 0, 0, 0, entry(1, 1), entry(2, 1), entry(3, 1)));
        step(three, "n1", "n2", append(1, 0, 0, 0, entry(1, 1)));
        step(three, "n1", "n2", append(1, 0, 0, 0));
        assertThat(three.core("n1").lastIndex()).isEqualTo(3);
    }

    @Test
    void committedEntriesAreNeverDeleted() {
        step(three, "n1", "n2", append(1, 0, 0, 2, entry(1, 1), entry(2, 1)));
        assertThat(three.core("n1").commitIndex()).isEqualTo(2);
        RaftCore core = three.core("n1");
        assertThatThrownBy(() -> core.step("n3", append(2, 1, 1, 0, entry(2, 2))))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("committed index 2");
        // The core rejects every call after this failure.
        assertThatThrownBy(() -> core.tick(three.nowNanos + 1, 0)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(core::takeEffects).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void aFollowerCommitsOnlyVerifiedEntries() {
        ScriptedCluster c = planted(1, entry(1, 1), entry(2, 1), entry(3, 1));
        step(c, "n1", "n2", append(3, 0, 0, 3));
        assertThat(c.core("n1").commitIndex()).isZero();
        step(c, "n1", "n2", append(3, 1, 1, 3));
        assertThat(c.core("n1").commitIndex()).isEqualTo(1);
        step(c, "n1", "n2", append(3, 1, 1, 3, entry(2, 3), entry(3, 3)));
        assertThat(c.core("n1").commitIndex()).isEqualTo(3);
    }

    @Test
    void aLateVoteFromAnEarlierElectionDoesNotCount() {
        three.campaign("n1");
        three.deliver("n1", "n2");
        three.deliver("n2", "n1");
        assertThat(three.core("n1").role()).isEqualTo(Role.CANDIDATE);
        assertThat(three.core("n1").term()).isEqualTo(1);
        three.mail.clear();
        step(three, "n1", "n3", new VoteResponse(3, false)); // n3 is already in term 3.
        three.campaign("n1");
        step(three, "n1", "n2", new RaftMessage.PreVoteResponse(0, 2, true, 0)); // A pre-vote for an earlier term.
        assertThat(three.core("n1").role()).isEqualTo(Role.PRE_CANDIDATE);
        step(three, "n1", "n2", new RaftMessage.PreVoteResponse(3, 4, true, 0));
        assertThat(three.core("n1").term()).isEqualTo(4);
        step(three, "n1", "n2", new VoteResponse(1, true));
        step(three, "n1", "n3", new VoteResponse(1, true));
        assertThat(three.core("n1").role()).isEqualTo(Role.CANDIDATE);
        step(three, "n1", "n2", new VoteResponse(4, true));
        assertThat(three.core("n1").role()).isEqualTo(Role.LEADER);
    }

    @Test
    void eachVoterCountsOnce() {
        ScriptedCluster five = new ScriptedCluster(5);
        five.campaign("n1");
        step(five, "n1", "n2", new RaftMessage.PreVoteResponse(0, 1, true, 0));
        step(five, "n1", "n2", new RaftMessage.PreVoteResponse(0, 1, true, 0));
        assertThat(five.core("n1").role()).isEqualTo(Role.PRE_CANDIDATE);
        step(five, "n1", "n3", new RaftMessage.PreVoteResponse(0, 1, true, 0));
        assertThat(five.core("n1").role()).isEqualTo(Role.CANDIDATE);
        step(five, "n1", "n2", new VoteResponse(1, true));
        step(five, "n1", "n2", new VoteResponse(1, true));
        step(five, "n1", "n9", new VoteResponse(1, true));
        assertThat(five.core("n1").role()).isEqualTo(Role.CANDIDATE);
        step(five, "n1", "n4", new VoteResponse(1, true));
        assertThat(five.core("n1").role()).isEqualTo(Role.LEADER);
    }

    @Test
    void aVoterRejectsACandidateWithAnOutdatedLog() {
        ScriptedCluster c = planted(2, entry(1, 1), entry(2, 2));
        step(c, "n1", "n2", new VoteRequest(3, 5, 1, false)); // A longer log, but with an older last term.
        assertThat(onlyAnswer(c, "n1", "n2")).isEqualTo(new VoteResponse(3, false));
        step(c, "n1", "n3", new VoteRequest(3, 1, 2, false)); // The same last term, but a shorter log.
        assertThat(onlyAnswer(c, "n1", "n3")).isEqualTo(new VoteResponse(3, false));
        step(c, "n1", "n2", new VoteRequest(4, 2, 2, false));
        assertThat(onlyAnswer(c, "n1", "n2")).isEqualTo(new VoteResponse(4, true));
    }

    @Test
    void aVoterRejectsAppendsFromThePreviousLeader() {
        step(three, "n1", "n2", append(1, 0, 0, 0, entry(1, 1)));
        three.mail.clear();
        step(three, "n1", "n2", append(1, 1, 1, 0, entry(2, 1)));
        three.mail.clear();
        step(three, "n1", "n3", new VoteRequest(2, 2, 1, true));
        assertThat(onlyAnswer(three, "n1", "n3")).isEqualTo(new VoteResponse(2, true));
        step(three, "n1", "n2", append(1, 2, 1, 0, entry(3, 1)));
        assertThat(three.core("n1").lastIndex()).isEqualTo(2);
        AppendResponse answer = (AppendResponse) onlyAnswer(three, "n1", "n2");
        assertThat(answer.matched()).isFalse();
        assertThat(answer.term()).isEqualTo(2);
    }

    @Test
    void aLateOrDuplicateSnapshotDoesNotRollTheStateBack() {
        three.elect("n1");
        three.propose("n1", "a", "b", "c");
        three.settle();
        three.pass(100);
        three.settle();
        RaftCore core = three.core("n2");
        core.applied(4);
        assertThat(core.acceptsSnapshot(4)).isFalse();
        assertThat(core.acceptsSnapshot(3)).isFalse();
        core.snapshotFailed(); // The host reports an outdated snapshot as failed.
        assertThat(core.commitIndex()).isEqualTo(4);
        assertThat(core.lastIndex()).isEqualTo(4);
        Configuration members = core.configuration();
        // If the host installs the outdated snapshot anyway, the core throws an exception and the replica stops.
        assertThatThrownBy(() -> core.snapshotInstalled(3, 1, members))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("over a state at 4");
        assertThatThrownBy(() -> core.tick(1, 1)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void aFailedSnapshotLeavesTheFollowerUnchanged() {
        three.elect("n1");
        three.isolate("n3");
        three.propose("n1", "a", "b", "c");
        three.settle();
        three.pass(100);
        three.settle();
        three.compact("n1", 4);
        three.heal("n3");
        three.pass(100);
        three.settle();
        assertThat(three.fetches).hasSize(1);
        three.core("n3").snapshotFailed();
        three.drain("n3");
        assertThat(three.core("n3").lastIndex()).isEqualTo(1);
        assertThat(three.core("n3").leader()).isEqualTo("n1");
        three.read("n3", 8);
        three.settle();
        assertThat(three.readsReady).containsExactly(new Effects.ReadReady(8, 4, 200));
        assertThat(three.core("n3").commitIndex()).isEqualTo(1); // The read must wait until n3 has applied index 4.
        three.pass(100);
        assertThat(three.fetches).hasSize(2);
    }

    @Test
    void aConfigurationTakesEffectOnAppendAndIsUndoneByTruncation() {
        three.elect("n1");
        three.isolate("n1");
        assertThat(three.change("n1", new MemberChange.Remove("n3"))).isInstanceOf(Proposal.Accepted.class);
        assertThat(three.core("n1").configuration().voters()).containsExactly("n1", "n2");
        assertThat(three.core("n1").commitIndex()).isEqualTo(1);
        three.pass(1_100);
        three.mail.clear();
        three.campaign("n2");
        three.settle();
        assertThat(three.core("n2").role()).isEqualTo(Role.LEADER);
        three.heal("n1");
        three.pass(200);
        three.settle();
        assertThat(three.core("n1").configuration().voters()).containsExactly("n1", "n2", "n3");
        assertThat(three.core("n1").lastIndex()).isEqualTo(three.core("n2").lastIndex());
    }

    @Test
    void onlyOneMembershipChangeIsInProgressAtATime() {
        three.elect("n1");
        three.isolate("n1");
        three.change("n1", new MemberChange.AddLearner("n4"));
        assertThat(three.change("n1", new MemberChange.Remove("n3")))
                .isEqualTo(new Proposal.Refused("another membership change is in progress"));
        assertThat(three.core("n1").lastIndex()).isEqualTo(2);
    }

    @Test
    void aLeaderChangesMembershipOnlyAfterCommittingInItsTerm() {
        three.campaign("n1");
        three.deliver("n1", "n2");
        three.deliver("n2", "n1");
        three.deliver("n1", "n2");
        three.deliver("n2", "n1");
        assertThat(three.core("n1").role()).isEqualTo(Role.LEADER);
        assertThat(three.change("n1", new MemberChange.Remove("n3")))
                .isEqualTo(new Proposal.Refused("the leader has not committed an entry of its term yet"));
        three.settle();
        assertThat(three.change("n1", new MemberChange.Remove("n3"))).isInstanceOf(Proposal.Accepted.class);
    }

    @Test
    void theMembersAreRestoredFromTheCheckpointAndTheWholeLog() {
        three.elect("n1");
        three.addLearner("n1", "n4"); // Entry 2.
        three.change("n1", new MemberChange.Promote("n4")); // Entry 3.
        three.settle();
        Configuration now = three.core("n2").configuration();
        assertThat(now.voters()).containsExactly("n1", "n2", "n3", "n4");
        three.crash("n2");
        three.start("n2");
        assertThat(three.core("n2").configuration()).isEqualTo(now); // The log has the entry, committed or not.
        three.pass(200);
        three.settle();
        three.compact("n2", 2);
        three.crash("n2");
        three.start("n2");
        assertThat(three.core("n2").firstIndex()).isEqualTo(3);
        assertThat(three.core("n2").configurationAt(2).learners()).containsExactly("n4");
        assertThat(three.core("n2").configuration()).isEqualTo(now);
        three.pass(200);
        three.settle();
        three.compact("n2", 3);
        three.crash("n2");
        three.start("n2");
        assertThat(three.core("n2").configuration()).isEqualTo(now);
    }

    @Test
    void replayStartsAfterTheCheckpointEvenIfTheLogWasNotTruncated() {
        RaftCore core = new RaftCore(
                RaftConfig.of("n1"),
                new RestoredState(
                        new HardState(1, null),
                        1,
                        5,
                        5,
                        3, // The checkpoint's index. The log was not truncated before the crash.
                        List.of(new TermRun(1, 1)),
                        List.of(entry(4, 1), entry(5, 1)),
                        Configuration.of(List.of("n1", "n2", "n3")),
                        List.of(),
                        LogLoss.NONE),
                0,
                0,
                new java.util.SplittableRandom(1));
        assertThat(core.appliedIndex()).isEqualTo(3);
        assertThat(core.commitIndex()).isEqualTo(5);
        assertThat(core.committedEntries(core.appliedIndex() + 1, 10, 1_000))
                .extracting(LogEntry::index)
                .containsExactly(4L, 5L);
        core.compact(3);
        assertThat(core.firstIndex()).isEqualTo(4);
    }

    @Test
    void entriesAppendedAfterASnapshotSurviveARestart() {
        three.elect("n1");
        three.isolate("n3");
        three.propose("n1", "a", "b", "c");
        three.settle();
        three.pass(100);
        three.settle();
        three.compact("n1", 4);
        three.heal("n3");
        three.pass(100);
        three.settle();
        three.install("n3", "n1");
        three.settle();
        three.propose("n1", "d", "e");
        three.settle();
        three.crash("n3");
        three.start("n3");
        assertThat(three.core("n3").firstIndex()).isEqualTo(5);
        assertThat(three.core("n3").lastIndex()).isEqualTo(6);
        assertThat(three.core("n3").termAt(4)).isEqualTo(1);
        assertThat(three.core("n3").appliedIndex()).isEqualTo(4);
        assertThat(three.durableLog("n3")).isEqualTo(three.durableLog("n1"));
        three.crash("n1");
        three.pass(2_000);
        three.settle();
        three.campaign("n3");
        three.settle();
        assertThat(List.of(three.core("n2").role(), three.core("n3").role())).contains(Role.LEADER);
    }

    @Test
    void aStoredCommitIndexIsLimitedToTheEndOfTheLog() {
        RaftCore core = new RaftCore(
                RaftConfig.of("n1"),
                new RestoredState(
                        new HardState(1, null),
                        1,
                        2,
                        99,
                        0,
                        List.of(new TermRun(1, 1)),
                        List.of(entry(2, 1)),
                        Configuration.of(List.of("n1", "n2", "n3")),
                        List.of(),
                        LogLoss.NONE),
                0,
                0,
                new java.util.SplittableRandom(1));
        assertThat(core.commitIndex()).isEqualTo(2);
        core.step("n2", append(2, 3, 1, 99));
        Effects effects = core.takeEffects();
        AppendResponse answer = (AppendResponse) effects.messages().get(0).message();
        assertThat(answer.matched()).isFalse();
        assertThat(answer.matchIndex()).isZero();
        assertThatThrownBy(() -> new RestoredState(
                        new HardState(1, null),
                        1,
                        2,
                        2,
                        3,
                        List.of(new TermRun(1, 1)),
                        List.of(),
                        Configuration.EMPTY,
                        List.of(),
                        LogLoss.NONE))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("appliedIndex 3");
    }

    @Test
    void aRejectedProposalIsDistinguishedFromAnUnknownOutcome() {
        assertThat(three.propose("n2", "a")).isEqualTo(new Proposal.NotLeader(null)); // Certainly not applied.
        three.elect("n1");
        assertThat(three.propose("n2", "a")).isEqualTo(new Proposal.NotLeader("n1"));
        three.isolate("n1");
        Proposal.Accepted accepted = (Proposal.Accepted) three.propose("n1", "a"); // The outcome is unknown.
        three.pass(1_010);
        three.mail.clear();
        assertThat(three.propose("n1", "b")).isEqualTo(new Proposal.NotLeader(null));
        three.campaign("n2");
        three.settle();
        three.heal("n1");
        three.pass(100);
        three.settle();
        // Another entry was committed at the proposal's index, so the proposal can never be committed.
        LogEntry there = three.core("n1")
                .committedEntries(accepted.firstIndex(), 1, 1_000)
                .get(0);
        assertThat(there.term()).isNotEqualTo(accepted.term());
    }

    @Test
    void aLaggingFollowerCatchesUpUnderLoadWithinABoundedWindow() {
        RaftConfig small = new RaftConfig("n1", 1_000, 100, 10, 100_000, 3, 100_000, 1_000, 1_000_000, 5_000, null);
        ScriptedCluster c = new ScriptedCluster(3, 10, small);
        c.elect("n1");
        c.isolate("n3");
        for (int i = 0; i < 1_000; i++) {
            c.propose("n1", "x" + i);
            c.settle();
            answerLogReads(c);
        }
        c.pass(200);
        c.settle();
        c.heal("n3");
        c.pass(100);
        int turns = 0;
        // The load continues while no time passes, which shows that catching up depends on no timer.
        while (c.core("n3").lastIndex() < c.core("n1").lastIndex()) {
            assertThat(turns++).isLessThan(600);
            c.propose("n1", "more");
            List<ScriptedCluster.Mail> now = new ArrayList<>(c.mail);
            c.mail.clear();
            now.forEach(c::deliver);
            answerLogReads(c);
            for (PeerProgress peer : c.core("n1").progress()) {
                assertThat(peer.inFlightAppends()).isLessThanOrEqualTo(3);
            }
        }
        assertThat(turns).isGreaterThan(20); // The follower was behind by many windows.
        assertThat(c.core("n1").commitIndex()).isGreaterThan(1_000L + turns - 20); // Commits did not wait for n3.
    }

    private static void answerLogReads(ScriptedCluster c) {
        List<Effects.LogRead> wanted = List.copyOf(c.logReads);
        c.logReads.clear();
        for (Effects.LogRead read : wanted) {
            List<LogEntry> log = c.durableLog("n1");
            int from = (int) read.fromIndex() - 1;
            c.core("n1")
                    .logRead(
                            read.peer(),
                            read.fromIndex(),
                            log.subList(from, Math.min(log.size(), from + read.maxEntries())));
            c.drain("n1");
        }
    }
}
